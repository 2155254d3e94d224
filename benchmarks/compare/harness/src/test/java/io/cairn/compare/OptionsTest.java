package io.cairn.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.cairn.compare.Options.Command;
import io.cairn.compare.process.Limits;
import io.cairn.compare.servers.CairnStore;
import io.cairn.compare.servers.EtcdStore;
import io.cairn.compare.servers.Installation;
import io.cairn.compare.servers.Store;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OptionsTest {
  private static Options parse(String... arguments) {
    return Options.parse(List.of(arguments), Path.of("/home"), Command.PLAIN);
  }

  @Test
  void defaultsAreAllThatIsAskedFor() {
    Options options = parse();

    assertThat(options.rounds()).isEqualTo(3);
    assertThat(options.warmUpMillis()).isEqualTo(60_000L * Options.STORES.size());
    assertThat(options.works())
        .containsExactly(
            new Work(1, 128),
            new Work(16, 128),
            new Work(64, 128),
            new Work(256, 128),
            new Work(64, 1024));
    assertThat(options.nodes()).containsExactly(1, 3);
    assertThat(options.stores()).containsExactlyElementsOf(Options.STORES);
  }

  @Test
  void quickIsADefaultThatOthersOverride() {
    Options options = parse("--rounds", "2", "--quick", "--seconds", "1.5");

    assertThat(options.rounds()).isEqualTo(2);
    assertThat(options.windowMillis()).isEqualTo(1_500);
    assertThat(options.works()).containsExactly(new Work(1, 128), new Work(64, 128));
  }

  @Test
  void mistakesAreToldInASentence() {
    wrong("--rounds needs a value", "--rounds");
    wrong("there is no option --round", "--round", "3");
    wrong("--rounds takes numbers, not \"three\"", "--rounds", "three");
    wrong("--rounds takes numbers from 1 on", "--rounds", "0");
    wrong("--nodes is 1, 3 or 1,3", "--nodes", "5");
    wrong(
        "--stores takes some of cairn,cairn-lease,cairn-two-shards,cairn-3-shards,cairn-24-shards,etcd,redis,valkey,kvrocks,echo",
        "--stores",
        "zookeeper");
    wrong("--seconds takes seconds, more than 0, below 3600", "--seconds", "-1");
    wrong("--loads is only for turns", "--loads", "ycsb-a");
    wrong("what is \"fail-over\"?", "fail-over");
  }

  private static void wrong(String message, String... arguments) {
    assertThatIllegalArgumentException().isThrownBy(() -> parse(arguments)).withMessage(message);
  }

  @Test
  void thePresetHasOnlyTheLoadsThatAreAskedFor() {
    Options options = parse("--only", "ycsb-[ab]");

    assertThat(Workload.preset(options, 3))
        .hasSize(10)
        .extracting(Workload::section)
        .containsOnly("three-ycsb-a", "three-ycsb-b");
  }

  @Test
  void aSideTakesTurnsUnderTheLoadsThatItCanRun() {
    Path home = Path.of("/home");
    Options options = Options.parse(List.of(), home, Command.TURNS);
    List<Store> stores = List.of(new EtcdStore(new Installation(home, home, home)));
    Side etcd = Side.parse("etcd", stores, options);
    Side cairn = Side.parse("cairn:3:a=b", stores, options);
    Workload slow = Workload.parse("strong-put:16:slow", 3);

    assertThat(slow.work()).isEqualTo(new Work(16, 128));
    assertThat(slow.label(cairn)).contains("Cairn, 3 shards, a=b, slow disk");
    assertThat(slow.suits(etcd)).isFalse();
    assertThat(Workload.parse("put-two:unary", 3).suits(etcd)).isTrue();
    assertThat(Workload.parse("put:500/s:1k", 1).work()).isEqualTo(new Work(256, 1024, 500, 0));
    assertThatIllegalArgumentException().isThrownBy(() -> Workload.parse("watch:0", 3));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Side.parse("no/build", stores, options))
        .withMessageContaining("build that checkout");
  }

  @Test
  void largeDataBelongsToABuildAndNotToItsSettings() {
    Path home = Path.of("/home");
    Options options = Options.parse(List.of("--value-bytes", "128"), home, Command.LARGE);
    List<Store> stores = List.of(new EtcdStore(new Installation(home, home, home)));
    List<Side> sides =
        Stream.of("cairn", "cairn:a=b", "cairn:3:a=b", "cairn:a=b@other", "kvrocks-blob:a=b")
            .map(text -> Side.parse(text, stores, options))
            .toList();
    Options.Large large = Objects.requireNonNull(options.large());

    assertThat(large).isEqualTo(new Options.Large(128, new Limits(1024, 20), 1, false, false));
    assertThat(sides)
        .extracting(Side::folder)
        .containsExactly("cairn", "cairn", "cairn-3", "other", "kvrocks-blob");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> LargeData.requireOwnFolders(sides))
        .withMessageContaining("the same data");
  }

  @Test
  void bracketsQuoteTheValueOfASetting() {
    Path home = Path.of("/home");
    String flags = "cairn:CAIRN_JAVA_OPTS=[-XX:+UseG1GC -Da=b,/c]:d=e";
    Options options = Options.parse(List.of("--sides", flags + ",cairn"), home, Command.TURNS);
    Side side =
        Side.parse(flags, List.of(new EtcdStore(new Installation(home, home, home))), options);

    assertThat(options.sides()).containsExactly(flags, "cairn");
    assertThat(side.folder()).isEqualTo("cairn");
    assertThat(((CairnStore) side.store()).settings())
        .containsExactly("CAIRN_JAVA_OPTS=-XX:+UseG1GC -Da=b,/c", "d=e");
  }

  @Test
  void onlyLargeDataHasLongKeys() {
    Options options = Options.parse(List.of("--long-keys"), Path.of("/home"), Command.LARGE);

    assertThat(options.splitKeys(2)).singleElement().asString().hasSize(80);
    wrong("there is no option --long-keys", "--long-keys");
  }

  @Test
  void aLoadOnLargeDataKeepsItsKeys() {
    assertThat(Workload.parse("transact-two:hot", 3).onLargeData(1024).work())
        .isEqualTo(new Work(256, 1024, 0, 10_000));
    assertThat(Workload.parse("strong-get:hot=50", 3).work().keysOf(1_000)).isEqualTo(50);
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Workload.parse("transfer", 3).onLargeData(1024))
        .withMessageContaining("would add keys");
  }

  @Test
  void memoryIsNoDisk() {
    Path memory = Path.of("/dev/shm");
    assumeTrue(Files.isDirectory(memory));

    assertThatIllegalArgumentException()
        .isThrownBy(() -> Directories.onDisk(memory))
        .withMessageContaining("tmpfs");
  }
}
