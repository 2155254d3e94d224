package io.cairn.storage.table;

import io.cairn.files.DurableFiles;
import io.cairn.storage.ScanRange;
import io.cairn.storage.db.StoreErrors;
import io.cairn.storage.format.StoreFormat;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Slice;

/**
 * Scans the table files of a damaged store in key order for the {@code SalvageReader}, and
 * continues past bad blocks. The key range of a bad block is recorded as a {@link Hole}, and is
 * read from the other tables only. So it may lack keys, and have old or deleted ones.
 */
public final class TableScan {
  /** The end of a bad block is searched among keys that are this much longer than those nearby. */
  private static final int EXTRA_BYTES = 16;

  public interface Visitor {
    void onEntry(byte[] key, byte[] value) throws IOException;
  }

  /** The stored keys for which a table cannot be read. */
  public record Hole(TableFile table, ScanRange keys) {}

  private final Path scratch;
  private final boolean isMeta;
  private final Visitor visitor;
  private final List<Hole> holes = new ArrayList<>();

  public TableScan(Path scratch, boolean isMeta, Visitor visitor) {
    this.scratch = scratch;
    this.isMeta = isMeta;
    this.visitor = visitor;
  }

  public List<Hole> holes() {
    return holes;
  }

  /** Notes that a table is left out of the scan of this range. */
  public void leaveOut(TableFile table, byte[] start, byte[] end) {
    if (!table.within(start, end).isEmpty()) {
      holes.add(new Hole(table, table.within(start, end)));
    }
  }

  public void scan(List<TableFile> tables, byte[] start, byte[] end) throws IOException {
    List<TableFile> needed =
        tables.stream().filter(table -> !table.within(start, end).isEmpty()).toList();
    if (needed.isEmpty()) {
      return;
    }
    Path folder = Files.createTempDirectory(scratch, "view-");
    try (TableView view = TableView.of(needed, folder)) {
      scan(view, needed, start, end);
    } catch (RocksDBException failed) {
      throw new StoreErrors("copy " + folder).of("open", failed);
    } finally {
      DurableFiles.delete(folder);
    }
  }

  /** Scans a view that has exactly these tables. */
  public void scan(TableView view, List<TableFile> tables, byte[] start, byte[] end)
      throws IOException {
    try (Slice bound = new Slice(end);
        ReadOptions read = new ReadOptions().setIterateUpperBound(bound)) {
      byte[] next = start;
      while (Arrays.compareUnsigned(next, end) < 0) {
        try (RocksIterator entries = view.iterator(isMeta, read)) {
          for (entries.seek(next); entries.isValid(); entries.next()) {
            byte[] key = entries.key();
            visitor.onEntry(key, entries.value());
            next = StoreFormat.after(key);
          }
          entries.status();
          return;
        } catch (RocksDBException bad) {
          byte[] resume = new Search(view, read, next, end).firstReadableKey();
          scanWithout(String.valueOf(bad.getMessage()), tables, next, resume);
          next = resume;
        }
      }
    }
  }

  /** Only RocksDB's message names the damaged table. If it does not, all are left out. */
  private void scanWithout(String error, List<TableFile> tables, byte[] start, byte[] end)
      throws IOException {
    List<TableFile> named = tables.stream().filter(table -> error.contains(table.name())).toList();
    List<TableFile> bad = named.isEmpty() ? tables : named;
    bad.forEach(table -> leaveOut(table, start, end));
    scan(tables.stream().filter(table -> !bad.contains(table)).toList(), start, end);
  }

  /**
   * Finds the first readable key after a bad block by exponential search: treats keys as numbers,
   * doubles a step until a seek succeeds, and then bisects.
   */
  private final class Search {
    private final TableView view;
    private final ReadOptions read;
    private final byte[] bad;
    private final byte[] end;
    private int length;

    Search(TableView view, ReadOptions read, byte[] bad, byte[] end) {
      this.view = view;
      this.read = read;
      this.bad = bad;
      this.end = end;
    }

    /** Returns the end of the range if no key is readable. */
    byte[] firstReadableKey() {
      int longest = bad.length;
      try (RocksIterator last = view.iterator(isMeta, read)) {
        last.seekToLast();
        longest = Math.max(longest, last.isValid() ? last.key().length : 0);
      }
      byte[] found;
      do {
        length = longest + EXTRA_BYTES;
        found = search();
        longest = found.length;
      } while (longest > length);
      return found;
    }

    private byte[] search() {
      BigInteger low = new BigInteger(1, Arrays.copyOf(bad, length));
      BigInteger step = BigInteger.ONE;
      byte[] found;
      while ((found = keyFromOrNull(low.add(step))) == null) {
        low = low.add(step);
        step = step.shiftLeft(1);
      }
      for (step = step.shiftRight(1); step.signum() > 0; step = step.shiftRight(1)) {
        byte[] earlier = keyFromOrNull(low.add(step));
        if (earlier == null) {
          low = low.add(step);
        } else {
          found = earlier;
        }
      }
      return found;
    }

    /** Returns the first key from this number on, or the end; null if a bad block is in the way. */
    private byte @Nullable [] keyFromOrNull(BigInteger number) {
      byte[] key = Arrays.copyOfRange(number.setBit(8 * length).toByteArray(), 1, length + 1);
      if (number.bitLength() > 8 * length || Arrays.compareUnsigned(key, end) >= 0) {
        return end;
      }
      try (RocksIterator entries = view.iterator(isMeta, read)) {
        entries.seek(key);
        entries.status();
        return entries.isValid() ? entries.key() : end;
      } catch (RocksDBException stillBad) {
        return null;
      }
    }
  }
}
