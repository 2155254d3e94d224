package io.cairn.cli.top;

import com.google.gson.stream.JsonWriter;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Json;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import io.cairn.cli.top.TopRanking.Kind;
import io.cairn.cli.top.TopRanking.Row;
import java.io.IOException;
import java.util.Locale;
import java.util.Map;

/** Shows a {@link ClusterSample} as tables, or as JSON for scripts and the page. */
public final class TopReport {
  static final String DEFAULT_DELIMITERS = "/:";
  static final int DEFAULT_LIMIT = 5;

  private final ClusterSample sample;
  private final int limit;
  private final TopRanking reads;
  private final TopRanking writes;

  public TopReport(ClusterSample sample) {
    this(sample, DEFAULT_DELIMITERS, DEFAULT_LIMIT);
  }

  TopReport(ClusterSample sample, String delimiters, int limit) {
    this.sample = sample;
    this.limit = limit;
    reads =
        new TopRanking(sample.calls().stream().filter(it -> !it.getWrite()).toList(), delimiters);
    writes =
        new TopRanking(sample.calls().stream().filter(it -> it.getWrite()).toList(), delimiters);
  }

  void print(DataOut out) {
    out.println(
        String.format(
            Locale.ROOT,
            "Sampled %d of %s for %s.",
            sample.nodes().size(),
            Units.count(sample.nodes().size() + sample.missing().size(), "node"),
            Units.duration(sample.duration())));
    print(out, "Reads", reads);
    print(out, "Writes", writes);
  }

  private void print(DataOut out, String title, TopRanking ranking) {
    out.println("");
    if (ranking.calls() == 0 && ranking.bytes() == 0) {
      out.println(title + ": none");
      return;
    }
    out.println(
        title + ": " + rate(ranking.calls()) + " calls/s, " + bytes(ranking.bytes()) + "/s");
    Table table = new Table("", "calls/s", "share", "bytes/s", "share", "");
    for (Kind kind : Kind.values()) {
      for (Row row : ranking.busiest(kind, limit)) {
        String name = row.name().text().isEmpty() ? "(from the first key)" : row.name().text();
        table.row(
            word(kind),
            rate(row.calls()),
            percent(ranking.callShare(row)),
            bytes(row.bytes()),
            percent(ranking.byteShare(row)),
            row.name().isCut() ? name + "..." : name);
      }
    }
    table.print(out);
    if (ranking.busiest(Kind.KEY, 1).isEmpty()) {
      out.println("  No key has 1 % of the calls or bytes.");
    }
  }

  private static String rate(double calls) {
    return calls < 10 ? String.format(Locale.ROOT, "%.1f", calls) : Units.count(Math.round(calls));
  }

  private static String bytes(double bytes) {
    return Units.bytes(Math.round(bytes));
  }

  private static String percent(double share) {
    return Math.round(100 * share) + " %";
  }

  private static String word(Kind kind) {
    return kind.name().toLowerCase(Locale.ROOT);
  }

  public String json() {
    return Json.object(json -> {
      json.name("millis").value(sample.duration().toMillis());
      Json.array(json, "nodes", sample.nodes());
      json.name("missing").beginArray();
      for (Map.Entry<Integer, String> node : sample.missing().entrySet()) {
        json.beginObject();
        json.name("node").value(node.getKey()).name("reason").value(node.getValue());
        json.endObject();
      }
      json.endArray();
      write(json.name("reads"), reads);
      write(json.name("writes"), writes);
    });
  }

  private void write(JsonWriter json, TopRanking ranking) throws IOException {
    writeRates(json.beginObject(), ranking.calls(), ranking.bytes());
    json.name("busiest").beginArray();
    for (Kind kind : Kind.values()) {
      for (Row row : ranking.busiest(kind, limit)) {
        json.beginObject().name("kind").value(word(kind));
        json.name("name").value(row.name().text()).name("isCut").value(row.name().isCut());
        writeRates(json, row.calls(), row.bytes());
        json.endObject();
      }
    }
    json.endArray().endObject();
  }

  private static void writeRates(JsonWriter json, double calls, double bytes) throws IOException {
    json.name("callsPerSecond").value(Math.round(calls * 1_000) / 1_000.0);
    json.name("bytesPerSecond").value(Math.round(bytes * 1_000) / 1_000.0);
  }
}
