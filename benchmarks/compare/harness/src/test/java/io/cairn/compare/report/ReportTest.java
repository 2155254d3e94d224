package io.cairn.compare.report;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.compare.Sample;
import io.cairn.compare.Work;
import io.cairn.compare.client.Measured;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ReportTest {
  private static final Work WORK = new Work(64, 1024);

  @TempDir Path folder;

  private static Sample sample(String who, double p999Micros, long failed) {
    return new Sample(
        "put", who, WORK, 2, new Measured(150_000, 2, 500, 12_000, p999Micros, failed), 3, null);
  }

  @Test
  void latenciesAreMediansOfOneContender() {
    Report report = new Report(folder, List.of());
    List.of(13_000, 90_000, 14_000).forEach(micros -> report.add(sample("Cairn", micros, 0)));
    report.add(sample("Peer", 99_000, 0));
    assertThat(report.latencies("put", "Cairn", WORK))
        .isEqualTo("Cairn: p50 0.50, p99 12.00, p99.9 14.00 ms");
  }

  @Test
  void costsAreDividedByTheOperations() {
    Report report = new Report(folder, List.of());
    Sample.Costs costs = new Sample.Costs(1.5, 2, 9_000_000, 400_000, 5 << 20, 3 << 20);
    report.add(new Sample("put", "Cairn", WORK, 1, new Measured(1_000, 2, 1, 1, 1, 0), 3, costs));

    assertThat(report.costs("put", List.of("Cairn"), WORK).replaceAll(" +", " "))
        .endsWith("\nCairn 500 1.5 9,000 400 5 3");
  }

  @Test
  void theFilesHaveTheNewestTablesAndEachSample() throws IOException {
    Report report = new Report(folder, List.of("about"));
    report.put("put", "old");
    report.add(sample("Peer", 13_000, 1));
    report.put("put", "new");
    assertThat(folder.resolve("report.md")).hasContent("about\n\n### put\n\n    new");
    assertThat(Files.readAllLines(folder.resolve("samples.csv")))
        .endsWith("put,\"Peer\",64,1024,2,150000,2.000,75000.0,500.0,12000.0,1,3.00,13000.0,,,,,,");
    assertThatThrownBy(report::requireNoFailure).hasMessageContaining("calls have failed");
  }
}
