package io.cairn.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.node.request.RequestValidator;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.SplitChange;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.v1.KeyRange;
import io.cairn.v1.PutRequest;
import io.cairn.v1.TxnRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Compares docs/reference/limits.md with the code. Its columns are: what, at most, set by. */
class LimitsDocsTest {
  private final String page = Files.readString(Path.of("../../docs/reference/limits.md"));
  private final List<List<String>> rows =
      page.lines()
          .filter(line -> line.startsWith("| "))
          .map(line -> Arrays.stream(line.split("\\|")).skip(1).map(String::strip).toList())
          .toList();
  private final NodeConfig defaults = NodeConfigLoader.load(Map.of(), Map.of(), null).config();

  LimitsDocsTest() throws IOException {}

  @Test
  void everyLimitAmongTheSettingsIsThereWithItsDefault() {
    for (Setting setting : Settings.ALL) {
      String name = "`" + setting.key() + "`";
      if (setting.key().matches("(limits|feed)\\.max-.*")) {
        assertThat(page).contains(name);
      }
      assertThat(rows)
          .filteredOn(row -> row.get(2).equals(name))
          .allSatisfy(row -> assertThat(plain(row)).as(name).isEqualTo(setting.defaultText()));
    }
  }

  @Test
  void theOtherLimitsAreThoseOfTheCode() {
    assertThat(limit("bytes that a transaction writes", "MiB") << 20)
        .isEqualTo(defaults.maxTransactionBytes());
    assertThat(limit("clears that", "")).isEqualTo(ReplicaOptions.DEFAULT_MAX_PENDING_RANGES);
    assertThat(limit("shards", "")).isEqualTo(SplitChange.MAX_SHARDS);
    assertThat(limit("the number of a node", "")).isEqualTo(Settings.NODE_ID.max());
    assertThat(limit("replicas of a shard", "")).isEqualTo(ClusterSetting.REPLICATION_FACTOR.max());
    assertThat(limit("a read lease", "s") * 1_000).isEqualTo(ClusterSetting.READ_LEASE.max());
  }

  @Test
  void aTransactionMayScanSoManyRangesAndNoMore() {
    RequestValidator checks = new RequestValidator(defaults.limits());
    TxnRequest.Builder txn = TxnRequest.newBuilder();
    for (int i = 0; i < limit("ranges that a transaction scans", ""); i++) {
      txn.addUnchanged(KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8(i + "/")));
    }
    assertThat(checks.txn(txn.build(), defaults.maxTransactionBytes())).isNull();

    txn.addUnchanged(KeyRange.newBuilder().setPrefix(ByteString.copyFromUtf8("more/")));
    assertThat(checks.txn(txn.build(), defaults.maxTransactionBytes())).isNotNull();
  }

  @Test
  void aKeyMayLiveSoManyYearsAndNoMore() {
    RequestValidator checks = new RequestValidator(defaults.limits());
    long years = limit("a time to live", "years");
    long yearMillis = Duration.ofDays(365).plusHours(6).toMillis();
    PutRequest.Builder put = PutRequest.newBuilder().setKey(ByteString.copyFromUtf8("k"));

    assertThat(checks.put(put.setTtlMillis(years * yearMillis).build())).isNull();
    assertThat(checks.put(put.setTtlMillis((years + 1) * yearMillis).build())).isNotNull();
  }

  private long limit(String what, String unit) {
    String value =
        plain(rows.stream().filter(row -> row.get(0).startsWith(what)).findFirst().orElseThrow());
    assertThat(value).endsWith(unit);
    return Long.parseLong(value.substring(0, value.length() - unit.length()));
  }

  /** Returns a row's limit as a setting spells it. */
  private static String plain(List<String> row) {
    return row.get(1).replaceAll("[ ,]", "");
  }
}
