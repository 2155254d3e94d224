package io.cairn.storage.hint;

import io.cairn.storage.hint.HintMemory.Allocation;
import io.cairn.storage.hint.HintMemory.Need;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.rocksdb.SstFileMetaData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A live table file. Its filter and index are loaded when a hint first needs them. Thread-safe. */
final class Table {
  private static final Logger LOG = LoggerFactory.getLogger(Table.class);

  /** What a lookup needs. Without a filter, any key may be present. */
  record Loaded(@Nullable KeyFilter filter, BlockIndex index, Allocation memory) {}

  final Path path;
  final byte[] firstKey;
  final byte[] lastKey;

  /** The path for the C library. */
  final byte[] nativePath;

  private final long bytes;

  /** Set by the thread that loads the table, and still set if that has failed. */
  private final AtomicBoolean isTried = new AtomicBoolean();

  private volatile @Nullable Loaded loaded;
  private volatile @Nullable OpenFile keptFile;
  private boolean mayKeepFile; // guarded by this
  private boolean hasFailed; // guarded by this
  private boolean isClosed; // guarded by this

  Table(SstFileMetaData file) {
    path = Path.of(file.path(), file.fileName());
    nativePath = (path + "\0").getBytes(Charset.forName(System.getProperty("native.encoding")));
    firstKey = file.smallestKey();
    lastKey = file.largestKey();
    bytes = file.size();
  }

  @Nullable Loaded loadedOrNull() {
    return loaded;
  }

  /**
   * Loads the filter and the index, which may wait for the disk.
   *
   * @param filterNeed how often the filter will be asked
   * @return false if this has been tried before
   */
  boolean load(TableReader reader, HintMemory hintMemory, Need filterNeed) {
    if (isTried.getAndSet(true)) {
      return false;
    }
    Allocation memory = hintMemory.new Allocation();
    try {
      reader.select(this);
      TableLayout layout = TableLayout.read(reader, bytes, KeyHeads.between(firstKey, lastKey));
      BlockIndex index = new BlockIndex(layout, reader, memory);
      Extent place = layout.filter();
      KeyFilter filter =
          place == null ? null : new KeyFilter(place, layout, reader, memory, filterNeed);
      publish(new Loaded(filter, index, memory));
    } catch (RuntimeException failed) {
      memory.close();
      LOG.debug("No read hints for {}: {}", path, failed.toString());
      synchronized (this) {
        hasFailed = true;
      }
    }
    return true;
  }

  private synchronized void publish(Loaded parts) {
    if (isClosed) {
      parts.memory.close();
    } else {
      loaded = parts;
    }
  }

  /** Lets a load that has failed be tried again, because memory or the disk may be back. */
  synchronized void allowRetry() {
    if (hasFailed) {
      hasFailed = false;
      isTried.set(false);
    }
  }

  /** Returns the descriptor that the table keeps, with a reference for the caller. */
  @Nullable OpenFile retainFileOrNull() {
    OpenFile file = keptFile;
    return file != null && file.retain() ? file : null;
  }

  /** Keeps a descriptor of this file for later hints, if the table may and has none. */
  synchronized void offer(OpenFile file) {
    if (mayKeepFile && keptFile == null && file.retain()) {
      keptFile = file;
    }
  }

  synchronized void mayKeepFile(boolean may) {
    mayKeepFile = may;
    if (!may) {
      closeFile();
    }
  }

  synchronized void closeFile() {
    OpenFile file = keptFile;
    keptFile = null;
    if (file != null) {
      file.release();
    }
  }

  synchronized void close() {
    isClosed = true;
    mayKeepFile(false);
    Loaded parts = loaded;
    loaded = null;
    if (parts != null) {
      parts.memory.close();
    }
  }
}
