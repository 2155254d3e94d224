package io.cairn.storage.hint;

import java.util.concurrent.atomic.AtomicInteger;

/** A file descriptor that threads share. The last {@link #release} closes it. Thread-safe. */
final class OpenFile {
  final int descriptor;

  /** Begins with that of the thread that has opened the file. */
  private final AtomicInteger references = new AtomicInteger(1);

  OpenFile(int descriptor) {
    this.descriptor = descriptor;
  }

  /** Adds a reference. Returns false if the file is closed already. */
  boolean retain() {
    return references.getAndUpdate(count -> count == 0 ? 0 : count + 1) > 0;
  }

  void release() {
    if (references.decrementAndGet() == 0) {
      NativeCalls.close(descriptor);
    }
  }
}
