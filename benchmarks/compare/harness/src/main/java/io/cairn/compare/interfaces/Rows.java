package io.cairn.compare.interfaces;

import static io.cairn.compare.interfaces.Cluster.CAIRN;
import static io.cairn.compare.interfaces.Cluster.ETCD;
import static io.cairn.compare.interfaces.Cluster.VALKEY;
import static io.cairn.compare.interfaces.Driver.ASYNCIO;
import static io.cairn.compare.interfaces.Driver.JAVA;
import static io.cairn.compare.interfaces.Driver.NODE;
import static io.cairn.compare.interfaces.Driver.PYTHON;
import static io.cairn.compare.interfaces.Driver.SPRING;

import io.cairn.compare.client.Dataset;
import io.cairn.compare.interfaces.Row.Figure;
import io.cairn.compare.interfaces.Row.Pace;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The table of all rows, with their targets. The rows of a group follow each other. */
final class Rows {
  private static final Dataset SMALL = new Dataset(10_000, 128);
  private static final Dataset LARGE = new Dataset(200, 100 << 10);

  /** The ratio up to which two costs count as about the same. */
  private static final double TIE = 1.25;

  private Rows() {}

  static List<Row> all(InterfaceOptions options) {
    List<Row> rows = new ArrayList<>();
    rows.addAll(java());
    rows.addAll(node());
    rows.addAll(python());
    rows.addAll(asyncio());
    rows.addAll(spring());
    rows.addAll(embedded());
    rows.addAll(locks());
    rows.addAll(watches());
    rows.addAll(shell(options));
    rows.addAll(tls());
    rows.addAll(threeNodes());
    BulkJobs bulk = new BulkJobs(options.bulkKeys);
    rows.add(bulk.imports().atLeast(1));
    rows.add(bulk.backups().atLeast(0.7));
    rows.add(bulk.restores().atLeast(1.5));
    Path before = options.distributionBeforeOrNull();
    if (before != null) {
      double seconds = 1.5 * options.warmUpSeconds;
      rows.add(
          new Row("start/new-node", new NewNode(null, seconds), new NewNode(before, seconds))
              .atMost(Figure.TIME, 0.6)
              .paced(Pace.JOB));
    }
    return rows;
  }

  private static List<Row> java() {
    Group java = new Group("java", JAVA);
    return List.of(
        java.row("get", 1).atLeast(0.6),
        java.row("put", 1).atLeast(0.9),
        besideJedis(java.calls("get", 1)),
        besideJedis(java.calls("put", 1)),
        java.row("get", 64),
        java.row("put", 64),
        java.row("async-get", 1),
        java.row("async-put", 1),
        java.row("async-get", 256),
        java.row("async-put", 256),
        java.row("multi-get", 1),
        java.row("put-all", 1),
        java.row("transact", 16),
        java.row("increment", 1),
        java.relative("bounded-increment", "increment", 1).atMost(Figure.TIME, TIE),
        java.relative("page", "get", 1).atMost(Figure.TIME, 3),
        java.besideEtcd("scan", 1),
        java.large("async-get", 64),
        java.large("put", 1));
  }

  private static Row besideJedis(Calls calls) {
    Calls jedis = calls.at(VALKEY).of("jedis-" + calls.feature());
    return new Row("java/" + calls.feature() + "-beside-jedis:1", calls, jedis);
  }

  private static List<Row> node() {
    Group node = new Group("node", NODE);
    return List.of(
        node.row("get", 1).atLeast(0.6),
        node.row("put", 1),
        node.row("get", 256).atLeast(0.6),
        node.row("put", 256).atLeast(0.6),
        node.row("multi-get", 1).atLeast(0.5),
        node.row("put-all", 1),
        node.row("transact", 16),
        node.relative("bounded-increment", "increment", 1).atMost(Figure.TIME, TIE),
        node.relative("page", "get", 1).atMost(Figure.TIME, 3),
        node.relative("session-read", "get", 1).atMost(Figure.TIME, TIE),
        node.besideEtcd("scan", 1),
        node.large("get", 64).atLeast(0.5),
        node.large("multi-get", 1).atLeast(0.5));
  }

  private static List<Row> python() {
    Group python = new Group("python", PYTHON);
    return List.of(
        python.row("get", 1),
        python.row("put", 1),
        python.row("get", 16),
        python.row("multi-get", 1).atLeast(0.5),
        python.row("put-all", 1).atLeast(0.6),
        python.row("transact", 1),
        python.relative("bounded-increment", "increment", 1).atMost(Figure.TIME, TIE),
        python.relative("page", "get", 1).atMost(Figure.TIME, 3),
        python.besideEtcd("scan", 1),
        python.large("get", 1),
        python.large("multi-get", 1).atLeast(0.5));
  }

  private static List<Row> asyncio() {
    Group asyncio = new Group("asyncio", ASYNCIO);
    return List.of(
        asyncio.row("get", 1).atLeast(0.45),
        asyncio.row("put", 1),
        asyncio.row("get", 64),
        asyncio.row("put", 64),
        asyncio.row("multi-get", 1),
        asyncio.row("put-all", 1),
        asyncio.row("transact", 16),
        asyncio.relative("page", "get", 1).atMost(Figure.TIME, 3),
        asyncio.large("get", 16));
  }

  private static List<Row> spring() {
    Group spring = new Group("spring", SPRING);
    Calls session = spring.calls("session-read", 1);
    return List.of(
        spring.row("cache-get", 1),
        spring.row("cache-get", 16),
        spring.row("cache-put", 1),
        spring.row("session-read", 16),
        new Row("spring/session-read:1", session, session.of("get")).atMost(Figure.TIME, TIE));
  }

  /** RocksDB fsyncs its write-ahead log for each write, with group commit. */
  private static List<Row> embedded() {
    Group embedded = new Group("embedded", JAVA, "", Cluster.EMBEDDED, Cluster.ROCKSDB);
    return List.of(
        embedded.row("get", 1),
        embedded.row("put", 1),
        embedded.row("put", 64),
        embedded.row("multi-get", 1),
        embedded.row("put-all", 1),
        embedded.large("get", 1));
  }

  private static List<Row> shell(InterfaceOptions options) {
    ShellCall get = new ShellCall(CAIRN, true, null);
    List<Row> rows = new ArrayList<>();
    rows.add(new Row("shell/get", get, new ShellCall(VALKEY, true, null)));
    rows.add(
        new Row(
            "shell/put", new ShellCall(CAIRN, false, null), new ShellCall(VALKEY, false, null)));
    Path before = options.distributionBeforeOrNull();
    if (before != null) {
      rows.add(
          new Row("shell/get-before", get, new ShellCall(CAIRN, true, before))
              .atMost(Figure.TIME, 0.55)
              .paced(Pace.LONG));
    }
    return rows;
  }

  private static List<Row> locks() {
    Group java = new Group("locks", JAVA);
    return List.of(
        java.besideEtcd("lock", 1).atLeast(1.5),
        java.besideEtcd("lock", 16).atLeast(2),
        new Row("locks/hand-over:300", java.calls("lock", 300), java.calls("lock", 30))
            .atMost(Figure.CPU, 1.5)
            .paced(Pace.LONG),
        new Group("locks", NODE, "node-").besideEtcd("lock", 16),
        new Group("locks", PYTHON, "python-").besideEtcd("lock", 16),
        new Group("locks", ASYNCIO, "asyncio-").besideEtcd("lock", 16));
  }

  private static List<Row> watches() {
    Group java = new Group("watches", JAVA);
    return List.of(
        java.besideEtcd("watch", 1),
        java.besideEtcd("watchers", 1).atLeast(1.7).paced(Pace.LONG),
        new Group("watches", NODE, "node-").besideEtcd("watch", 1),
        new Group("watches", PYTHON, "python-").besideEtcd("watch", 1),
        new Group("watches", ASYNCIO, "asyncio-").besideEtcd("watch", 1));
  }

  private static List<Row> tls() {
    Cluster cairn = CAIRN.withTls();
    Cluster valkey = VALKEY.withTls();
    Group java = new Group("tls", JAVA, "java-", cairn, valkey);
    Group node = new Group("tls", NODE, "node-", cairn, valkey);
    return List.of(
        java.row("get", 1),
        java.row("async-get", 256),
        java.row("async-put", 256),
        node.row("get", 1),
        node.row("get", 256),
        new Group("tls", PYTHON, "python-", cairn, valkey).row("get", 1),
        java.large("async-get", 64));
  }

  /** A put waits for both replicas on each side. Only Cairn's get is linearizable. */
  private static List<Row> threeNodes() {
    Cluster cairn = CAIRN.withThreeNodes();
    Cluster valkey = VALKEY.withThreeNodes();
    Group java = new Group("three", JAVA, "java-", cairn, valkey);
    return List.of(
        java.row("async-get", 1),
        java.row("async-put", 1),
        java.row("async-get", 256),
        java.row("async-put", 256),
        java.besideEtcd("lock", 16),
        new Group("three", NODE, "node-", cairn, valkey).row("get", 256),
        new Group("three", PYTHON, "python-", cairn, valkey).row("get", 1));
  }

  /** Makes the rows of one driver within a group. */
  private record Group(String name, Driver driver, String prefix, Cluster own, Cluster peer) {
    Group(String name, Driver driver) {
      this(name, driver, "");
    }

    Group(String name, Driver driver, String prefix) {
      this(name, driver, prefix, CAIRN, VALKEY);
    }

    Calls calls(String feature, int inFlight) {
      return new Calls(driver, own, feature, inFlight, SMALL);
    }

    Row row(String feature, int inFlight) {
      Calls calls = calls(feature, inFlight);
      return new Row(nameOf(calls), calls, calls.at(peer));
    }

    Row large(String feature, int inFlight) {
      Calls calls = new Calls(driver, own, feature, inFlight, LARGE);
      return new Row(nameOf(calls) + ":100k", calls, calls.at(peer));
    }

    /** etcd is always called from Java, because it has no official client for the others. */
    Row besideEtcd(String feature, int inFlight) {
      Calls calls = calls(feature, inFlight);
      Cluster etcd = own.nodes() == 1 ? ETCD : ETCD.withThreeNodes();
      return new Row(nameOf(calls), calls, calls.through(JAVA).at(etcd));
    }

    /** Compares two features of Cairn. */
    Row relative(String feature, String plain, int inFlight) {
      Calls calls = calls(feature, inFlight);
      return new Row(nameOf(calls), calls, calls.of(plain));
    }

    private String nameOf(Calls calls) {
      return name + "/" + prefix + calls.feature() + ":" + calls.inFlight();
    }
  }
}
