package io.cairn.cli.top;

import com.google.protobuf.ByteString;
import io.cairn.cli.rows.TupleKeys;
import io.cairn.client.Tuple;
import io.cairn.v1.SampledCall;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Ranks the busiest keys, prefixes, callers and connections for {@code cairn top}, by summing the
 * rates of the sampled calls. One instance ranks either the reads or the writes.
 */
final class TopRanking {
  /**
   * The smallest share that is shown. A smaller one would rest on so few sampled calls that it
   * could be chance.
   */
  private static final double MIN_SHARE = 0.01;

  /** A prefix is left out if a longer prefix has this fraction of its traffic. */
  private static final double NEARLY_ALL = 0.95;

  private static final int MAX_PREFIXES_OF_A_KEY = 8;

  enum Kind {
    KEY,
    PREFIX,
    CALLER,
    CONNECTION
  }

  /**
   * @param text the name to show. A key or prefix is escaped as by {@code cairn keys}.
   * @param isCut true if the node has truncated the key
   * @param crc distinguishes truncated keys that begin alike
   */
  record Name(String text, boolean isCut, int crc) {
    Name(String text) {
      this(text, false, 0);
    }
  }

  /** Both numbers are per second. */
  record Row(Name name, double calls, double bytes) {}

  private final Map<Kind, Map<Name, Row>> rows = new EnumMap<>(Kind.class);
  private final double calls;
  private final double bytes;

  /**
   * @param delimiters the ASCII characters with which a prefix ends
   */
  TopRanking(List<SampledCall> sample, String delimiters) {
    calls = sample.stream().mapToDouble(SampledCall::getCalls).sum();
    bytes = sample.stream().mapToDouble(SampledCall::getBytes).sum();
    for (SampledCall call : sample) {
      ByteString key = call.getKey();
      add(Kind.KEY, new Name(escaped(key), call.hasCutKeyCrc(), call.getCutKeyCrc()), call);
      prefixes(key, delimiters).forEach(prefix -> add(Kind.PREFIX, new Name(prefix), call));
      String connection =
          call.getUser().isEmpty()
              ? call.getAddress()
              : call.getUser() + " at " + call.getAddress();
      add(Kind.CALLER, new Name(withoutPort(connection)), call);
      add(Kind.CONNECTION, new Name(connection), call);
    }
  }

  /** Returns the first parts of a tuple; of any other key, the text up to each delimiter. */
  private static Stream<String> prefixes(ByteString key, String delimiters) {
    Tuple tuple = Tuple.unpackOrNull(key.toByteArray());
    Stream<String> all =
        tuple != null
            ? IntStream.range(1, tuple.size())
                .mapToObj(
                    parts -> Tuple.of(IntStream.range(0, parts).mapToObj(tuple::get).toArray()))
                .map(Tuple::toString)
            : IntStream.range(0, key.size())
                .filter(i -> delimiters.indexOf(key.byteAt(i) & 0xff) >= 0)
                .mapToObj(i -> escaped(key.substring(0, i + 1)));
    return all.limit(MAX_PREFIXES_OF_A_KEY);
  }

  private static String escaped(ByteString key) {
    return TupleKeys.forPeople(key.toByteArray());
  }

  private static String withoutPort(String connection) {
    int colon = connection.lastIndexOf(':');
    return colon < 0 ? connection : connection.substring(0, colon);
  }

  private void add(Kind kind, Name name, SampledCall call) {
    rows.computeIfAbsent(kind, _ -> new HashMap<>())
        .merge(
            name,
            new Row(name, call.getCalls(), call.getBytes()),
            (a, b) -> new Row(name, a.calls + b.calls, a.bytes + b.bytes));
  }

  double calls() {
    return calls;
  }

  double bytes() {
    return bytes;
  }

  double callShare(Row row) {
    return calls == 0 ? 0 : row.calls / calls;
  }

  double byteShare(Row row) {
    return bytes == 0 ? 0 : row.bytes / bytes;
  }

  /** Returns up to {@code limit} rows with the most calls, and as many with the most bytes. */
  List<Row> busiest(Kind kind, int limit) {
    List<Row> large =
        rows.getOrDefault(kind, Map.of()).values().stream()
            .filter(row -> share(row) >= MIN_SHARE)
            .toList();
    List<Row> shown = new ArrayList<>(large);
    if (kind == Kind.PREFIX) {
      shown.removeIf(row -> large.stream().anyMatch(other -> explains(other, row)));
    }
    return Stream.concat(first(shown, this::callShare, limit), first(shown, this::byteShare, limit))
        .distinct()
        .sorted(descending(this::share))
        .toList();
  }

  private double share(Row row) {
    return Math.max(callShare(row), byteShare(row));
  }

  private static boolean explains(Row longer, Row prefix) {
    return !longer.equals(prefix)
        && longer.name.text.startsWith(prefix.name.text)
        && longer.calls >= NEARLY_ALL * prefix.calls
        && longer.bytes >= NEARLY_ALL * prefix.bytes;
  }

  private static Stream<Row> first(List<Row> rows, ToDoubleFunction<Row> share, int limit) {
    return rows.stream()
        .filter(row -> share.applyAsDouble(row) >= MIN_SHARE)
        .sorted(descending(share))
        .limit(limit);
  }

  private static Comparator<Row> descending(ToDoubleFunction<Row> share) {
    return Comparator.comparingDouble(share).reversed().thenComparing(row -> row.name.text);
  }
}
