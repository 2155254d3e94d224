package io.cairn.backup.files;

import java.io.IOException;

/** A file of a run is missing, truncated, damaged or foreign. The message names it. */
public final class BadFileException extends IOException {

  private static final long serialVersionUID = 1L;

  BadFileException(String place, String fault) {
    super(place + " " + fault);
  }
}
