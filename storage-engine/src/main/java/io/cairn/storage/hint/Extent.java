package io.cairn.storage.hint;

/** A range of a table file, in bytes. The extent of a block includes its trailer. */
record Extent(long offset, long length) {
  long end() {
    return offset + length;
  }
}
