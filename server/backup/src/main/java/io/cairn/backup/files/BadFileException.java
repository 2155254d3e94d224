package io.cairn.backup.files;

import java.io.IOException;

/**
 * Thrown if a backup file is missing, truncated, damaged or from another run. The message names the
 * file.
 */
public final class BadFileException extends IOException {

  private static final long serialVersionUID = 1L;

  BadFileException(String place, String fault) {
    super(place + " " + fault);
  }
}
