package io.cairn.cli.bench;

import java.util.Locale;

/** The kinds of operations. */
enum OperationKind {
  GET,
  PUT,
  DELETE,
  SCAN;

  /** Returns the kind as a user types it. */
  String word() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isRead() {
    return this == GET || this == SCAN;
  }
}
