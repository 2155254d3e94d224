package io.cairn.compare.client;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** A small {@link Dataset} in memory, from which the calls of a {@link Feature} choose. */
public record Entries(List<Entry> all) {
  public static final int MULTI_GET_KEYS = 100;
  public static final int PAGE_KEYS = 10;
  public static final int SCAN_KEYS = 1_000;

  public static Entries of(Dataset data) {
    return new Entries(data.range(0, data.size()));
  }

  public Entry any() {
    return all.get(ThreadLocalRandom.current().nextInt(all.size()));
  }

  /** Returns so many different entries. */
  public List<Entry> some(int count) {
    return ThreadLocalRandom.current()
        .ints(0, all.size())
        .distinct()
        .limit(count)
        .mapToObj(all::get)
        .toList();
  }

  /** Returns so many entries whose keys follow each other. */
  public List<Entry> neighbours(int count) {
    int first = ThreadLocalRandom.current().nextInt(all.size() - count + 1);
    return all.subList(first, first + count);
  }

  /** Returns the key of a counter, which sorts after all entries. */
  public byte[] anyCounter() {
    return Operation.counterpart(any().key());
  }

  public static List<byte[]> keys(List<Entry> entries) {
    return entries.stream().map(Entry::key).toList();
  }

  /** True if these are the values of the entries, in their order. */
  public static boolean haveValues(List<Entry> entries, List<byte @Nullable []> found) {
    return found.size() == entries.size()
        && IntStream.range(0, found.size())
            .allMatch(i -> Arrays.equals(found.get(i), entries.get(i).value()));
  }
}
