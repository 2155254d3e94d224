package io.cairn.storage.cache;

import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;

/** A growing list of pages outside the heap. Not thread-safe. */
final class NativePages {
  static final int PAGE_BYTES = 64 << 10;

  private final Arena arena;
  private final List<ByteBuffer> pages = new ArrayList<>();

  /**
   * @param arena allocates the pages, and frees them when its owner closes it
   */
  NativePages(Arena arena) {
    this.arena = arena;
  }

  /** Adds a page of zeros. */
  void add() {
    pages.add(arena.allocate(PAGE_BYTES, Long.BYTES).asByteBuffer().order(ByteOrder.nativeOrder()));
  }

  int bytes() {
    return pages.size() * PAGE_BYTES;
  }

  /** Returns the page with this address. */
  ByteBuffer page(int address) {
    return pages.get(address / PAGE_BYTES);
  }

  static int inPage(int address) {
    return address & (PAGE_BYTES - 1);
  }

  void clear() {
    pages.clear();
  }
}
