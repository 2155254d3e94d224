package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonParser;
import io.cairn.api.Failure;
import io.cairn.cli.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the alerts and the Grafana board. */
class MonitoringFilesTest {
  private static final Path FILES = Repository.ROOT.resolve("server/deploy/monitoring");

  private final String alerts = Files.readString(FILES.resolve("alerts.yaml"));
  private final String board = Files.readString(FILES.resolve("grafana.json"));

  @TempDir Path folder;

  MonitoringFilesTest() throws IOException {}

  @Test
  void everyMetricAndReasonExists() throws IOException {
    String page = Markdown.read("docs/reference/metrics.md").text();
    List<String> known = new ArrayList<>(found("\\| `(cairn_\\w+)` \\| (?:gauge|counter)", page));
    for (String histogram : found("\\| `(cairn_\\w+)` \\| histogram", page)) {
      known.addAll(List.of(histogram + "_bucket", histogram + "_count", histogram + "_sum"));
    }

    assertThat(found("\\b(cairn_\\w+)", alerts + board)).isNotEmpty().isSubsetOf(known);
    assertThat(found("[\"|]([A-Z_]{4,})(?=[\"|])", alerts))
        .isNotEmpty()
        .isSubsetOf(Arrays.stream(Failure.values()).map(Failure::name).toList());
  }

  @Test
  void everyAlertHasBothTestsAndIsInTheManual() throws IOException {
    List<String> names = found("- alert: (\\w+)", alerts);
    String tests = Files.readString(FILES.resolve("alerts-test.yaml"));

    assertThat(found("alertname: (\\w+), .*exp_alerts: \\[]", tests)).isNotEmpty().isEqualTo(names);
    assertThat(found("alertname=\"(\\w+)\", alertstate=\"firing\"", tests)).isEqualTo(names);
    assertThat(Markdown.read("docs/run/monitoring.md").text()).contains(names);
  }

  @Test
  @Tag("system")
  void theAlertsFireAndAreSilent() throws Exception {
    promtool("test", FILES.resolve("alerts-test.yaml"));
  }

  @Test
  @Tag("system")
  void prometheusAcceptsTheQueriesOfTheBoard() throws Exception {
    List<Map<String, String>> rules = new ArrayList<>();
    for (JsonElement panel :
        JsonParser.parseString(board).getAsJsonObject().getAsJsonArray("panels")) {
      for (JsonElement target : panel.getAsJsonObject().getAsJsonArray("targets")) {
        String query = target.getAsJsonObject().get("expr").getAsString();
        rules.add(
            Map.of("record", "q" + rules.size(), "expr", query.replace("$__rate_interval", "1m")));
      }
    }
    String file = new Gson().toJson(Map.of("groups", List.of(Map.of("name", "b", "rules", rules))));

    assertThat(rules).isNotEmpty();
    promtool("check", Files.writeString(folder.resolve("board.yaml"), file));
  }

  private void promtool(String verb, Path file) throws IOException, InterruptedException {
    Path out = folder.resolve("out");
    Process promtool =
        new ProcessBuilder(Programs.require("promtool"), verb, "rules", file.toString())
            .redirectErrorStream(true)
            .redirectOutput(out.toFile())
            .start();
    try {
      int exitCode = promtool.waitFor();
      assertThat(exitCode).as(Files.readString(out)).isZero();
    } finally {
      promtool.destroyForcibly();
    }
  }

  private static List<String> found(String regex, String text) {
    return Pattern.compile(regex).matcher(text).results().map(match -> match.group(1)).toList();
  }
}
