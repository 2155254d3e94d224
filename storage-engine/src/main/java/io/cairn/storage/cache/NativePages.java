package io.cairn.storage.cache;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.DirectSlice;

/**
 * A growing list of pages outside the heap. One thread at a time.
 *
 * <p>RocksDB allocates them, like the blocks of its cache. Java's direct buffers would count
 * towards the limit that the network and an embedding program need, and only a garbage collection
 * would free them.
 */
final class NativePages {
  static final int PAGE_BYTES = 64 << 10;

  /** A slice owns its memory only if it is made from a string. */
  private static final String FILLING = " ".repeat(PAGE_BYTES);

  private final List<DirectSlice> slices = new ArrayList<>();
  private final List<ByteBuffer> pages = new ArrayList<>();

  /** Adds a page of zeros. */
  void add() {
    DirectSlice slice = new DirectSlice(FILLING);
    slices.add(slice);
    ByteBuffer page = slice.data().order(ByteOrder.nativeOrder());
    for (int at = 0; at < PAGE_BYTES; at += Long.BYTES) {
      page.putLong(at, 0);
    }
    pages.add(page);
  }

  int bytes() {
    return pages.size() * PAGE_BYTES;
  }

  /** Returns the page with this address. Using it after {@link #free} crashes the process. */
  ByteBuffer page(int address) {
    return pages.get(address / PAGE_BYTES);
  }

  static int inPage(int address) {
    return address & (PAGE_BYTES - 1);
  }

  void free() {
    pages.clear();
    slices.forEach(DirectSlice::close);
    slices.clear();
  }
}
