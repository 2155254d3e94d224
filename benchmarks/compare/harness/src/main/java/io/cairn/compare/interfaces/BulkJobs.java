package io.cairn.compare.interfaces;

import static io.cairn.compare.interfaces.Commands.expect;

import io.cairn.compare.Directories;
import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Entries;
import io.cairn.compare.client.Entry;
import io.cairn.compare.interfaces.Row.Pace;
import io.cairn.compare.process.Activity;
import io.cairn.compare.servers.EtcdStore;
import io.cairn.compare.servers.Server;
import io.cairn.timing.Turn;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.function.BinaryOperator;

/**
 * Imports, backs up and restores many rows with the stores' own tools. A turn begins when the
 * servers are at rest, and afterwards counts the keys that have arrived.
 */
final class BulkJobs {
  private static final int VALUE_BYTES = 100;
  private static final Cluster CAIRN_IMPORT = Cluster.CAIRN.onlyFor("import");
  private static final Cluster VALKEY_IMPORT = Cluster.VALKEY.onlyFor("import");
  private static final Cluster CAIRN_BACKUP = Cluster.CAIRN.onlyFor("backup");
  private static final Cluster ETCD_BACKUP = Cluster.ETCD.onlyFor("backup");

  private interface Run {
    Turn takeTurn(Stage stage) throws IOException, InterruptedException;
  }

  private record Job(String label, Run run) implements Contender {
    @Override
    public Turn takeTurn(Stage stage, long millis) throws IOException, InterruptedException {
      return run.takeTurn(stage);
    }
  }

  private final Dataset data;

  BulkJobs(int keyCount) {
    this.data = new Dataset(keyCount, VALUE_BYTES);
  }

  Row imports() {
    return new Row(
            "bulk/import",
            new Job("cairn import", this::importCairn),
            new Job("valkey-cli --pipe", this::importValkey))
        .paced(Pace.JOB);
  }

  Row backups() {
    return new Row(
            "bulk/backup",
            new Job("cairn backup create", this::backUpCairn),
            new Job("etcdctl snapshot save", this::backUpEtcd))
        .paced(Pace.JOB);
  }

  Row restores() {
    return new Row(
            "bulk/restore",
            new Job("cairn restore", this::restoreCairn),
            new Job("etcdctl snapshot restore, and etcd's start", this::restoreEtcd))
        .paced(Pace.JOB);
  }

  private Turn importCairn(Stage stage) throws IOException, InterruptedException {
    Path file = rows(stage, "rows.tsv", (key, value) -> key + "\t" + value + "\n");
    return fillCairn(stage, CAIRN_IMPORT, "import \"$3\"", file);
  }

  private Turn importValkey(Stage stage) throws IOException, InterruptedException {
    Path file =
        rows(
            stage,
            "rows.resp",
            (key, value) ->
                "*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n"
                    .formatted(key.length(), key, value.length(), value));
    String url = "redis://" + stage.endpoints(VALKEY_IMPORT);
    expect("OK", "valkey-cli -u \"$1\" flushall", url);
    String arrived = "errors: 0, replies: " + data.size();
    return time(
        stage.processes(VALKEY_IMPORT),
        () -> expect(arrived, "valkey-cli -u \"$1\" --pipe <\"$2\"", url, file));
  }

  /** Returns a file with a row of text for each key. */
  private Path rows(Stage stage, String name, BinaryOperator<String> row)
      throws IOException, InterruptedException {
    Path file = stage.installation().temporary().resolve(name);
    stage.once(
        name,
        () -> {
          try (Writer text = Files.newBufferedWriter(file)) {
            for (Entry entry : Entries.of(data).all()) {
              String value = Base64.getEncoder().encodeToString(entry.value());
              String key = new String(entry.key(), StandardCharsets.US_ASCII);
              text.write(row.apply(key, value.substring(0, VALUE_BYTES)));
            }
          }
        });
    return file;
  }

  private Turn backUpCairn(Stage stage) throws IOException, InterruptedException {
    Path backup = backup(stage, CAIRN_BACKUP);
    Turn turn =
        time(
            stage.processes(CAIRN_BACKUP),
            () -> cairn(stage, CAIRN_BACKUP, "", "backup create \"$3\"", backup));
    cairn(stage, CAIRN_BACKUP, "", "backup list \"$3\" --verify", backup);
    return turn;
  }

  private Turn backUpEtcd(Stage stage) throws IOException, InterruptedException {
    Path backup = backup(stage, ETCD_BACKUP);
    String endpoint = stage.endpoints(ETCD_BACKUP);
    return time(
        stage.processes(ETCD_BACKUP),
        () -> expect("saved", "etcdctl --endpoints \"$1\" snapshot save \"$2\"", endpoint, backup));
  }

  /** Loads the cluster once, deletes its last backup, and returns the place for the next. */
  private Path backup(Stage stage, Cluster cluster) throws IOException, InterruptedException {
    stage.once(
        cluster + " is loaded",
        () ->
            stage.client(Driver.JAVA, cluster).ask("load " + data.toWord() + " 0 " + data.size()));
    Path backup = backupOf(stage, cluster);
    Directories.delete(backup);
    return backup;
  }

  private static Path backupOf(Stage stage, Cluster cluster) {
    return stage.installation().temporary().resolve("backup-" + cluster.product().id());
  }

  private Turn restoreCairn(Stage stage) throws IOException, InterruptedException {
    Path backup = backupOf(stage, CAIRN_BACKUP);
    if (!Files.exists(backup)) {
      backUpCairn(stage);
    }
    return fillCairn(stage, CAIRN_BACKUP, "restore \"$3\" --yes", backup);
  }

  /** Cairn restores into a node that serves, so etcd's time lasts until it serves too. */
  private Turn restoreEtcd(Stage stage) throws IOException, InterruptedException {
    Path backup = backupOf(stage, ETCD_BACKUP);
    if (!Files.exists(backup)) {
      backUpEtcd(stage);
    }
    EtcdStore etcd = new EtcdStore(stage.installation());
    Path directory = stage.newFolder();
    List<Server> started = new ArrayList<>();
    String get = "etcdctl --endpoints \"$1\" --dial-timeout 2m --command-timeout 2m get -w fields ";
    try {
      return time(
          List.of(),
          () -> {
            etcd.restore(backup, directory);
            started.addAll(stage.start(etcd, directory, 1));
            String last = data.name(data.size() - 1);
            expect(
                "\"Count\" : 1", get + "--keys-only \"$2\"", started.getFirst().endpoint(), last);
            started.getFirst().child().kill(); // so that its CPU time counts as a command's
          });
    } finally {
      started.forEach(server -> server.child().kill());
      Directories.delete(directory);
    }
  }

  /** Times a command that brings all keys into an empty node. */
  private Turn fillCairn(Stage stage, Cluster cluster, String command, Path source)
      throws IOException, InterruptedException {
    cairn(stage, cluster, "", "clear --yes", source);
    Turn turn = time(stage.processes(cluster), () -> cairn(stage, cluster, "", command, source));
    cairn(stage, cluster, "[" + data.size() + "]", "keys --prefix 0 | echo \"[$(wc -l)]\"", source);
    return turn;
  }

  private static void cairn(Stage stage, Cluster cluster, String text, String command, Path file)
      throws IOException, InterruptedException {
    String script = "CAIRN_ENDPOINTS=$2 \"$1\" " + command;
    expect(text, script, stage.launcher(null), stage.endpoints(cluster), file);
  }

  private Turn time(List<ProcessHandle> nodes, Step step) throws IOException, InterruptedException {
    Activity.awaitRest(nodes);
    return Commands.time(
        nodes,
        () -> {
          step.run();
          return data.size();
        });
  }
}
