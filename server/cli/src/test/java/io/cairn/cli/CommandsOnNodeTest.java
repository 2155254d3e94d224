package io.cairn.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.cli.TestShell.Result;
import io.cairn.cli.shell.ExitCode;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs commands on a durable node. Both are in this process. */
class CommandsOnNodeTest {

  @TempDir static Path nodeDirectory;
  @AutoClose private static CairnNode node;

  @TempDir Path folder;

  @BeforeAll
  static void startNode() {
    node = TestNode.start(nodeDirectory.resolve("data"));
  }

  @BeforeEach
  void clear() {
    assertThat(run("clear", "--yes").exitCode()).isZero();
  }

  private static TestShell shell() {
    return TestNode.shell(node);
  }

  private static Result run(String... args) {
    return shell().run(args);
  }

  @Test
  void anIncrementStaysWithinItsBounds() {
    assertThat(run("increment", "calls", "--ttl=2h", "--max=2").ok()).isEqualTo("1\n");
    assertThat(run("increment", "calls", "--max=2", "-o", "json").ok())
        .startsWith("{\"applied\":true,\"value\":2,\"ttl_millis\":");

    Result above = run("increment", "calls", "--max=2");
    Result below = run("increment", "stock", "--min", "-2", "-o", "json", "--", "-3");

    assertThat(List.of(above.exitCode(), below.exitCode())).containsOnly(ExitCode.OUT_OF_BOUNDS);
    assertThat(above.out()).isEmpty();
    assertThat(above.err()).containsPattern("The counter is 2, and expires in [12]h");
    assertThat(below.out()).isEqualTo("{\"applied\":false,\"value\":0}\n");
    assertThat(run("increment", "stock", "--min=2", "--max=1").exitCode())
        .isEqualTo(ExitCode.USAGE);
    assertThat(run("scan").ok()).isEqualTo("calls\t2\n");
  }

  @Test
  void scanKeysAndExportMakeSnapshotReads() {
    run("put", "greeting", "hi");
    for (String command : List.of("scan", "keys", "export")) {
      assertThat(run(command, "--one-moment").out()).startsWith("greeting").hasLineCount(1);
      assertThat(run(command, "--one-moment", "--consistency", "eventual").exitCode())
          .isEqualTo(ExitCode.USAGE);
    }
  }

  @Test
  void locksListsTheHoldersAndNoOtherKeys() {
    String id = "0123456789abcdef";
    run("put", "--ttl=1h", "a", "process 1 " + id);
    run("put", "--ttl=1h", "b", "w 3 process,2,on,web-3,since,2021-01-01T00:00:00Z," + id);
    run("put", "--ttl=1h", "c", "process 3 on batch since 2020-01-01T00:00:00Z " + id);
    run("put", "--ttl=1h", "no/time", "process 4 on batch since 2020-13 " + id);
    run("put", "--ttl=1h", "session", "ann " + id);
    run("put", "lasting", "process 5 " + id);
    try (DistributedKVStore waiters = DistributedKVStore.connect(TestNodes.address(node))) {
      for (int i = 0; i < 2; i++) {
        var _ = // it fails when the store is closed
            CompletableFuture.runAsync(
                () -> waiters.lock("c", Duration.ofHours(1)), Thread::startVirtualThread);
      }
      await().until(() -> Lock.waiters(waiters.client(), new byte[] {'c'}) == 2);

      assertThat(run("locks").out().replaceAll("\\d+d \\d+h", "AGE").replaceAll(" +", " "))
          .isEqualTo(
              """
               LOCK HELD FOR HOST PROCESS QUEUED CANDIDATE
               c AGE batch 3 2
               b AGE web-3 2 0 w 3
               a ? ? 1 0
              """);
      assertThat(run("locks", "--prefix=c", "-o", "json").out().replace('"', '\''))
          .isEqualTo(
              "{'key':'c','since':'2020-01-01T00:00:00Z','host':'batch','pid':3,'queued':2,"
                  + "'candidate':null}\n");
    }
    assertThat(run("locks", "--prefix=d").err()).contains("no lock is held");
    assertThat(run("lock", "--wait=0", "a", "true").err()).contains("held by process 1.");
    assertThat(run("lock", "--wait=0", "session", "true").err()).contains("held by somebody else");
  }

  @Test
  void theNameOfACandidateCannotAddALine() {
    run("put", "--ttl=1h", "leader", "w\ncairn: ok process,2,0123456789abcdef");

    assertThat(run("lock", "--wait=0", "leader", "true").err())
        .hasLineCount(1)
        .contains("as the candidate w\\x0acairn: ok.");
  }

  @Test
  void aBusyLockNamesItsHolder() {
    try (DistributedKVStore store = DistributedKVStore.connect(TestNodes.address(node));
        Lock lock = store.lock("job", Duration.ofHours(1))) {
      String self = "process " + ProcessHandle.current().pid() + " on ";
      Result refused = run("lock", "--wait=1ms", "job", "true");
      assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(refused.err())
          .contains("waiting for the lock job, held by " + self, "job is held by " + self);
      assertThat(lock.isHeld()).isTrue();
    }
  }

  @Test
  void putGetExistsDelete() {
    assertThat(run("put", "greeting", "hällo").out()).startsWith("ok, version ");
    assertThat(run("get", "greeting").out()).isEqualTo("hällo\n");
    assertThat(run("get", "--raw", "--consistency", "eventual", "greeting").out())
        .isEqualTo("hällo");
    assertThat(run("exists", "greeting").out()).isEqualTo("true\n");
    assertThat(run("delete", "greeting").exitCode()).isZero();

    Result gone = run("get", "greeting");
    assertThat(gone.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(gone.out()).isEmpty();
    assertThat(gone.err()).contains("no key 'greeting'");
    Result absent = run("exists", "greeting");
    assertThat(absent.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(absent.out()).isEqualTo("false\n");
  }

  @Test
  void aReadMaySayHowOldItsDataMayBe() {
    run("put", "greeting", "hi");

    assertThat(run("get", "--max-staleness", "2s", "greeting").out()).isEqualTo("hi\n");
    assertThat(run("exists", "--max-staleness", "2s", "greeting").out()).isEqualTo("true\n");
    assertThat(run("keys", "--max-staleness", "2s").out()).isEqualTo("greeting\n");
    assertThat(run("scan", "--max-staleness", "2s").out()).isEqualTo("greeting\thi\n");

    Result both = run("get", "--max-staleness", "2s", "--consistency", "strong", "greeting");
    assertThat(both.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(both.err()).contains("either --max-staleness or --consistency");
    assertThat(run("get", "--max-staleness", "0s", "greeting").exitCode())
        .isEqualTo(ExitCode.USAGE);
  }

  @Test
  void anAtSignIsPartOfTheText() throws IOException {
    Path file = Files.writeString(folder.resolve("file"), "content");

    assertThat(run("put", "handle", "@@bob").exitCode()).isZero();
    assertThat(run("put", "@" + file, "@" + file).exitCode()).isZero();

    assertThat(run("get", "handle").out()).isEqualTo("@@bob\n");
    assertThat(run("get", "@" + file).out()).isEqualTo("@" + file + "\n");
  }

  @Test
  void bytesThatAreNotText() {
    assertThat(run("put", "--hex", "00ff", "cafe").exitCode()).isZero();

    assertThat(run("get", "--hex", "00ff").out()).isEqualTo("cafe\n");
    assertThat(run("get", "--base64", "AP8=").out()).isEqualTo("yv4=\n");
    assertThat(run("keys").out()).isEqualTo("\\x00\\xff\n");
    assertThat(run("scan", "--hex").out()).isEqualTo("00ff\tcafe\n");
    assertThat(run("get", "-o", "json", "--hex", "00ff").out())
        .contains("\"key_base64\":\"AP8=\"")
        .contains("\"value_base64\":\"yv4=\"")
        .contains("\"version\":");
  }

  @Test
  void aDeleteTellsWhetherThereWasSomething() {
    run("put", "a", "1");

    assertThat(run("delete", "a").out()).startsWith("ok, version ");
    Result again = run("delete", "a");
    assertThat(again.out()).startsWith("there was no such key, version ");
    assertThat(again.exitCode()).isZero();
    assertThat(run("delete", "-o", "json", "a").out()).contains("\"existed\":false");
    assertThat(run("clear", "--prefix", "a", "--yes").err()).contains("no such key");
  }

  @Test
  void expireSetsAndRemovesTheTimeToLive() {
    run("put", "session", "ann");
    assertThat(run("expire", "session", "30d").out()).startsWith("ok, version ");
    assertThat(run("get", "session", "-o", "json").out()).contains("ann", "ttl_millis");
    assertThat(run("expire", "session", "--never").exitCode()).isZero();
    assertThat(run("get", "session", "-o", "json").out())
        .contains("ann")
        .doesNotContain("ttl_millis");

    assertThat(run("expire", "none", "1h").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run("expire", "session").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("expire", "session", "0s").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("expire", "session", "1h", "--never").exitCode()).isEqualTo(ExitCode.USAGE);
  }

  @Test
  void aTransactionWritesEverythingOrNothing() {
    run("put", "stock", "3");
    run("put", "old/1", "x");
    String order =
        """
        if stock value 3
        if order/7 absent

        clear old/
        put order/7 the\\x20 book\\n
        increment stock -1
        get stock
        get none
        """;
    Result done = shell().withInput(order).run("txn");
    assertThat(done.err()).isEmpty();
    assertThat(done.exitCode()).isZero();
    assertThat(done.out()).isEqualTo("stock\t3\n");
    assertThat(run("scan").out()).isEqualTo("order/7\tthe  book\\n\nstock\t2\n");

    Result refused = shell().withInput(order).run("txn");
    assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(refused.out()).isEqualTo("stock\t2\n");
    assertThat(refused.err())
        .startsWith("Nothing is written: 'if stock value 3' does not hold: the key has version ");

    assertThat(shell().withInput("put a 1\nput\n").run("txn").err())
        .contains("Line 2: 'put' is not followed by a key.");
    assertThat(shell().withInput("if a\n").run("txn").err()).contains("absent, present");
    assertThat(shell().withInput("").run("txn").err()).contains("has nothing to do");
  }

  /** An empty variable in a script would give such lines. */
  @Test
  void aTransactionClearsEverythingOnlyIfItSaysSo() {
    run("put", "a", "1");

    for (String line : List.of("clear\n", "clear \n", "clear  b\n", "clear \r\n", "clear-all b")) {
      assertThat(shell().withInput(line).run("txn").exitCode()).isEqualTo(ExitCode.USAGE);
    }
    assertThat(run("keys").out()).isEqualTo("a\n");

    shell().withInput("clear-all\r\nput b 2\r\n").run("txn");
    assertThat(run("scan").out()).isEqualTo("b\t2\n");
  }

  @Test
  void controlCharactersReachNoTerminal() {
    String evil = "a\033[2J\u009b\u202e";
    run("put", evil, evil);

    for (Result result :
        List.of(
            run("get", evil + "x"),
            run("get", "--hex", evil),
            run("get", "--" + evil),
            run("get", "a", "--endpoints", evil),
            run("import", evil + ".tsv"),
            run("scan"),
            run("keys", "-o", "json"),
            run("export", "--format", "jsonl"),
            run("watch", "--snapshot", "--limit", "1"),
            run("config", "show", "--data-dir", evil),
            shell().withInput(evil + " a").run("txn"),
            shell().withTerminals("1").run("get", evil))) {
      assertThat(result.out() + result.err())
          .contains("[2J")
          .doesNotContain("\033", "\u009b", "\u202e");
    }
    assertThat(run("scan").out()).startsWith("a\\x1b[2J\\xc2\\x9b\\xe2\\x80\\xae\t");
    assertThat(run("keys", "-o", "json").out()).contains("a\\u001b[2J\\u009b\\u202e");
    assertThat(run("get", evil).out()).as("to a pipe").isEqualTo(evil + "\n");
    assertThat(shell().withTerminals("1").run("get", "--raw", evil).out()).isEqualTo(evil);
  }

  @Test
  void aPrintedKeyIsAnArgumentOrRefused() {
    String key = "C:\\temp\\new";
    assertThat(run("put", key, "x").exitCode()).isZero();
    String printed = run("keys").out().strip();
    assertThat(printed).isEqualTo("C:\\\\temp\\\\new");

    for (List<String> command :
        List.of(
            List.of("delete", printed),
            List.of("get", printed),
            List.of("exists", printed),
            List.of("put", printed, "y"),
            List.of("scan", "--prefix", printed),
            List.of("keys", "--from", printed),
            List.of("clear", "--yes", "--prefix", printed))) {
      Result refused = run(command.toArray(String[]::new));
      assertThat(refused.exitCode()).as(command.toString()).isEqualTo(ExitCode.USAGE);
      assertThat(refused.err()).contains("--escaped");
    }
    assertThat(run("keys").out().strip()).isEqualTo(printed);
    assertThat(run("get", key).out()).isEqualTo("x\n");
    assertThat(run("get", "--escaped", printed).out()).isEqualTo("x\n");
    assertThat(run("delete", "--escaped", printed).out()).startsWith("ok");
    assertThat(run("keys").out()).isEmpty();
  }

  @Test
  void valueFromStdinIsTakenByteForByte() {
    byte[] value = {0, 10, (byte) 0xff, 10};

    assertThat(shell().withInput(value).run("put", "blob", "-").exitCode()).isZero();

    assertThat(run("get", "--raw", "blob").outBytes()).isEqualTo(value);
  }

  @Test
  void scansInKeyOrderOverARange() {
    for (String key : List.of("b", "a", "c", "aa")) {
      run("put", key, "v" + key);
    }

    assertThat(run("scan").out()).isEqualTo("a\tva\naa\tvaa\nb\tvb\nc\tvc\n");
    assertThat(run("keys", "--prefix", "a").out()).isEqualTo("a\naa\n");
    assertThat(run("keys", "--from", "aa", "--to", "c").out()).isEqualTo("aa\nb\n");
    assertThat(run("keys", "--reverse", "--limit", "2").out()).isEqualTo("c\nb\n");
    assertThat(run("keys", "-o", "json", "--limit", "1").out()).isEqualTo("{\"key\":\"a\"}\n");
  }

  @Test
  void watchPrintsWhatThereIsAndContinuesAtItsPlace() {
    run("put", "cart/1", "apple\tpie");
    run("put", "other", "x");
    String place = folder.resolve("place").toString();

    assertThat(
            run("watch", "--prefix", "cart/", "--snapshot", "--limit", "1", "--cursor-file", place)
                .out())
        .isEqualTo("entry\tcart/1\tapple\\tpie\n");
    run("put", "cart/2", "plum");
    run("delete", "cart/1");
    run("clear", "--prefix", "cart/", "--yes");

    assertThat(run("watch", "--prefix", "cart/", "--limit", "3", "--cursor-file", place).out())
        .isEqualTo("put\tcart/2\tplum\ndelete\tcart/1\nclear\tcart/\tcart0\n");
    run("put", "cart/3", "fig");
    assertThat(run("watch", "--limit", "1", "--cursor-file", place, "-o", "json").out())
        .startsWith("{\"type\":\"put\",\"key\":\"cart/3\",\"value\":\"fig\",\"version\":");
    run("put", "cart/3", "pear");
    run("delete", "cart/3");
    assertThat(run("watch", "cart/3", "--deletes", "--limit", "1", "--cursor-file", place).out())
        .isEqualTo("delete\tcart/3\n");
  }

  @Test
  void watchContinuesWhereItsKeySays() {
    run("put", "cart/1", "apple");
    String[] watch = {
      "watch", "--prefix", "cart/", "--snapshot", "--limit", "1", "--cursor-key", "place"
    };

    assertThat(run(watch).out()).isEqualTo("entry\tcart/1\tapple\n");
    run("put", "cart/2", "plum");
    assertThat(run(watch).out()).isEqualTo("put\tcart/2\tplum\n");
    run("put", "cart/3", "fig");
    assertThat(run(watch).out()).isEqualTo("put\tcart/3\tfig\n");
  }

  @Test
  void watchesWithALimitPrintEachChangeOnce() {
    for (String option : List.of("--cursor-file", "--cursor-key")) {
      run("clear", "--yes");
      String place = option + "=" + folder.resolve("turns");
      IntFunction<String> next =
          limit -> run("watch", "--snapshot", "--limit=" + limit, place).out();
      run("put", "a", "1");
      run("put", "b", "2");
      assertThat(next.apply(1)).isEqualTo("entry\ta\t1\n");
      assertThat(next.apply(1)).isEqualTo("entry\tb\t2\n");

      String wholeBatch = "x".repeat(200_000);
      run("put", "a", wholeBatch);
      assertThat(shell().withInput("put a 3\nput aa 4\nput ab 5\n").run("txn").exitCode()).isZero();
      assertThat(next.apply(2).replace(wholeBatch, "x")).isEqualTo("put\ta\tx\nput\ta\t3\n");
      assertThat(next.apply(1)).isEqualTo("put\taa\t4\n");
      assertThat(next.apply(1)).isEqualTo("put\tab\t5\n");
    }
  }

  @Test
  void watchRefusesWhatItCannotDo() throws IOException {
    Path place = Files.writeString(folder.resolve("place"), "bm9uc2Vuc2U=");

    assertThat(run("watch", "a", "--prefix", "b").exitCode()).isEqualTo(ExitCode.USAGE);
    Result damaged = run("watch", "--cursor-file", place.toString());
    assertThat(damaged.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(damaged.err()).contains("not a cursor");
  }

  @Test
  void clearAsksOnATerminalAndRefusesToGuessWithoutOne() {
    run("put", "a", "1");

    Result without = run("clear");
    assertThat(without.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(without.err()).contains("--yes");

    Result no = shell().withTerminals("012").withInput("no\n").run("clear");
    assertThat(no.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run("exists", "a").exitCode()).isZero();

    assertThat(shell().withTerminals("012").withInput("yes\n").run("clear").exitCode()).isZero();
    assertThat(run("exists", "a").exitCode()).isEqualTo(ExitCode.FAILED);
  }

  /** An empty variable in a script would give an empty argument. */
  @Test
  void clearRefusesAnEmptyRange() {
    run("put", "a", "1");

    for (String option : List.of("--prefix", "--from", "--to")) {
      Result result = run("clear", option, "", "--yes");
      assertThat(result.exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(result.err()).contains(option + " is empty");
    }
    assertThat(run("exists", "a").exitCode()).isZero();
    assertThat(run("keys", "--prefix", "").out()).isEqualTo("a\n");
  }

  @Test
  void behindTwoDashesNothingIsAnOption() {
    assertThat(run("put", "temperature", "--", "-5").exitCode()).isZero();

    assertThat(run("get", "temperature").out()).isEqualTo("-5\n");
  }

  @Test
  void statusAsTableAndJson() {
    Result table = run("status");
    assertThat(table.exitCode()).isZero();
    assertThat(table.out()).contains("serving").contains("LEADER");
    assertThat(run("status", "-o", "json").out()).contains("\"health\": \"NODE_HEALTH_SERVING\"");
  }

  @Test
  void statusOfANodeThatIsNotThereIsUnhealthy() {
    Result result =
        new TestShell().run("status", "--endpoints", "127.0.0.1:1", "--timeout", "300ms");

    assertThat(result.exitCode()).isEqualTo(ExitCode.UNHEALTHY);
    assertThat(result.err()).contains("127.0.0.1:1");
  }

  @Test
  void unreachableNodeIsASentence() {
    Result result =
        new TestShell().run("get", "a", "--endpoints", "127.0.0.1:1", "--timeout", "300ms");

    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err())
        .contains("127.0.0.1:1")
        .contains("cairn start")
        .doesNotContain("\tat ");
  }

  @Test
  void wrongArgumentsAreUsageErrors() {
    assertThat(run("get").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("get", "--hex", "xyz").err()).contains("not hex digits");
    assertThat(run("get", "--hex", "--base64", "00").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("get", "a\uFFFDb").err()).contains("UTF-8");
    assertThat(run("get", "a", "--timeout", "5").err()).contains("not a duration");
    assertThat(run("get", "a", "--endpoints", "host:port").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run("scan", "--prefix", "a", "--from", "b").err()).contains("either --prefix");
    assertThat(run("import", "words").err()).contains("--format");
    assertThat(run("export", "--format", "lines").err()).contains("cairn keys");
    assertThat(run("put", "", "x").exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(run("start", "--data-dir", "x", "--limits.max-valeu", "1").exitCode())
        .isEqualTo(ExitCode.USAGE);
  }

  @Test
  void importAndExportGiveBackEveryByte() throws IOException {
    List<String> tsv = new ArrayList<>();
    for (int i = 0; i < 256; i++) {
      tsv.add(String.format(Locale.ROOT, "key/%02x\\x%02x\tvalue \\x%02x\\t\\n\\\\", i, i, i));
    }
    Path source = Files.write(folder.resolve("rows.tsv"), tsv);

    Result imported = run("import", source.toString());

    assertThat(imported.exitCode()).isZero();
    assertThat(imported.err()).contains("imported: 256 rows").contains("0 bad rows");
    for (String format : List.of("tsv", "jsonl")) {
      Path first = folder.resolve("first." + format);
      Path second = folder.resolve("second." + format);
      assertThat(run("export", first.toString()).exitCode()).isZero();
      clear();
      assertThat(run("import", first.toString()).exitCode()).isZero();
      assertThat(run("export", second.toString()).exitCode()).isZero();
      assertThat(second).hasSameBinaryContentAs(first);
      assertThat(Files.readAllLines(first)).hasSize(256);
    }
    assertThat(run("get", "--hex", "--raw", "6b65792f6666ff").out())
        .isEqualTo("76616c756520ff090a5c");
    assertThat(folder).isDirectoryNotContaining("glob:**.part-*");
  }

  /** Import must read the rows of every command that prints them, in each output format. */
  @Test
  void importReadsWhatCommandsPrint() throws IOException {
    run("put", "--escaped", "tab\\there", "line\\nfeed");
    run("put", "C:\\temp", "\uFEFFmark");
    run("put", "\uFEFFmark", "");
    run("put", "--hex", "00ff", "cafe");
    String everything = run("scan", "--hex").out();

    for (String command :
        List.of(
            "scan",
            "scan -o json",
            "scan --hex",
            "scan --base64",
            "export",
            "export --hex",
            "export --format csv",
            "export --format jsonl")) {
      String ending = command.contains("json") ? "json" : command.contains("csv") ? "csv" : "tsv";
      Path file = folder.resolve("rows." + ending);
      Files.write(file, run(command.split(" ", -1)).outBytes());
      clear();
      List<String> importing = new ArrayList<>(List.of("import", file.toString()));
      if (command.endsWith("--hex") || command.endsWith("--base64")) {
        importing.add(command.substring(command.lastIndexOf(' ') + 1));
      }

      assertThat(run(importing.toArray(String[]::new)).err()).as(command).contains("0 bad rows");

      assertThat(run("scan", "--hex").out()).as(command).isEqualTo(everything);
    }
    byte[] keys = run("keys").outBytes();
    clear();
    shell().withInput(keys).run("import", "--format", "lines", "--escaped", "-");
    assertThat(run("keys").outBytes()).isEqualTo(keys);
  }

  @Test
  void aByteOrderMarkIsNoPartOfTheFirstKey() {
    for (String format : List.of("tsv", "lines")) {
      shell().withInput("\uFEFFalpha\t1\n").run("import", "--format", format, "-");
    }

    assertThat(run("keys").out()).isEqualTo("alpha\nalpha\\t1\n");
  }

  @Test
  void aFileThatIsSomethingElseIsRefusedAsAWhole() throws IOException {
    Path utf16 = folder.resolve("utf16.tsv");
    Files.writeString(utf16, "a\t1\n", StandardCharsets.UTF_16LE);
    Path commas = Files.writeString(folder.resolve("commas.tsv"), "a,1\nb,2\n");
    Path longFile = Files.writeString(folder.resolve("long.tsv"), "a,1\n".repeat(30) + "b\t2\n");

    for (Path file : List.of(utf16, commas, longFile)) {
      Result refused = run("import", file.toString());
      assertThat(refused.exitCode()).isEqualTo(ExitCode.FAILED);
      assertThat(refused.err())
          .startsWith("cairn: " + file + " ")
          .endsWith(" Nothing was written.\n")
          .hasLineCount(1);
    }
    assertThat(run("import", commas.toString()).err()).contains("line 1: no tab");
    assertThat(run("keys").out()).isEmpty();
  }

  @Test
  void badRowsAreReportedAndTheOthersWritten() {
    String rows = "a\t1\nno tab\n\nb\t2\nc\t\\q\n\t3\nd\t4";

    Result result = shell().withInput(rows).run("import", "--format", "tsv", "-");

    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err())
        .contains("line 2: no tab")
        .contains("line 5: ")
        .contains("line 6: the key is empty")
        .contains("imported: 3 rows")
        .contains("3 bad rows");
    assertThat(run("scan").out()).isEqualTo("a\t1\nb\t2\nd\t4\n");
  }

  @Test
  void emptyLinesAreSkippedAlsoWhereLinesEndWithCrLf() {
    String rows = "a\t1\r\n\r\n\nb\t2\r\n";

    Result result = shell().withInput(rows).run("import", "--format", "tsv", "-");

    assertThat(result.err()).contains("imported: 2 rows").contains("0 bad rows");
    assertThat(run("scan").out()).isEqualTo("a\t1\nb\t2\n");
  }

  @Test
  void rowsThatTheNodeRefusesAreBadRowsToo() {
    String rows = "a\t1\n" + "k".repeat(70_000) + "\t2\nb\t3\n";

    Result result = shell().withInput(rows).run("import", "--format", "tsv", "-");

    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains("line 2: ").contains("1 bad row");
    assertThat(run("keys").out()).isEqualTo("a\nb\n");
  }

  @Test
  void manyBadRowsAreCountedButNotAllTold() {
    String rows = "good\t1\n" + "bad\n".repeat(1000);

    Result result = shell().withInput(rows).run("import", "--format", "tsv", "-");

    assertThat(result.err()).contains("and 980 more").contains("1,000 bad rows");
    assertThat(result.err().lines()).hasSizeLessThan(25);
  }

  @Test
  void ofEqualKeysTheLastRowWins() {
    StringBuilder rows = new StringBuilder();
    for (int i = 0; i < 300; i++) {
      rows.append("same\t").append(i).append('\n');
    }

    assertThat(shell().withInput(rows.toString()).run("import", "--format", "tsv", "-").exitCode())
        .isZero();

    assertThat(run("get", "same").out()).isEqualTo("299\n");
  }

  @Test
  void linesAreKeysWithTheirNumbers() {
    Result result = shell().withInput("tea\ncup\\n\n").run("import", "--format", "lines", "-");

    assertThat(result.exitCode()).isZero();
    assertThat(run("get", "tea").out()).isEqualTo("1\n");
    assertThat(run("get", "cup\\n").out()).isEqualTo("2\n");
  }

  @Test
  void aFileThatIsNotThere() {
    Result result = run("import", folder.resolve("none.tsv").toString());

    assertThat(result.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(result.err()).contains("none.tsv does not exist");
    assertThat(run("export", folder.resolve("no/such.tsv").toString()).exitCode())
        .isEqualTo(ExitCode.FAILED);
  }

  @Test
  void progressIsForTerminals() {
    Result quiet = shell().withInput("a\t1\n").run("import", "--format", "tsv", "-");
    Result shown =
        shell().withTerminals("2").withInput("a\t1\n").run("import", "--format", "tsv", "-");

    assertThat(quiet.err()).startsWith("imported: ");
    assertThat(shown.err()).as("its line is erased at the end").startsWith("\r\033[K");
  }

  @Test
  void configShowTellsWhereAValueComesFrom() throws IOException {
    Path yaml = Files.writeString(folder.resolve("node.yaml"), "limits.max-key: 32KiB\n");

    Result result =
        new TestShell(Map.of("CAIRN_LISTEN", "127.0.0.1:7999"))
            .run("config", "show", "--config", yaml.toString(), "--data-dir", "here");

    assertThat(result.exitCode()).isZero();
    assertThat(result.out())
        .containsPattern("data-dir +here +flag")
        .containsPattern("listen +127.0.0.1:7999 +environment")
        .containsPattern("limits.max-key +32KiB +.*node.yaml")
        .containsPattern("limits.max-value +1MiB +default");
    assertThat(new TestShell().run("config", "show", "-o", "json").out())
        .contains("{\"setting\":\"data-dir\",\"value\":\"cairn-data\",\"source\":\"default\"}");
  }

  @Test
  void startSaysInOneSentenceWhyItDoesNot() {
    Result inUse =
        new TestShell()
            .run(
                "start",
                "--data-dir",
                nodeDirectory.resolve("data").toString(),
                "--listen",
                "127.0.0.1:0",
                "--metrics-listen",
                "off");

    assertThat(inUse.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(inUse.err().lines().filter(line -> line.startsWith("cairn: "))).hasSize(1);
    assertThat(inUse.err()).contains("in use").doesNotContain("\tat ");
  }

  @Test
  void stdoutTakesNoMessages() {
    assertThat(new String(run("get", "none").outBytes(), StandardCharsets.UTF_8)).isEmpty();
    assertThat(run("import", "none.tsv").out()).isEmpty();
  }
}
