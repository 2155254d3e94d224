package io.cairn.compare;

import io.cairn.compare.client.Dataset;
import io.cairn.compare.client.Measured;
import io.cairn.compare.client.Operation;
import io.cairn.compare.process.Activity;
import io.cairn.compare.process.Children;
import io.cairn.compare.process.Limits;
import io.cairn.compare.servers.Server;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The sides' data when it is larger than their memory. It is loaded once, and stays between runs.
 */
final class LargeData {
  private static final int NODES = 3;
  private static final int AGEING_IN_FLIGHT = 1_024;
  private static final long AGEING_STEP_MILLIS = 10_000;

  private final Options.Large large;
  private final Dataset dataset;
  private final Path directory;
  private final Map<Side, KeptData> kept = new LinkedHashMap<>();

  LargeData(Options options, Options.Large large) {
    this.large = large;
    this.dataset = options.dataset(large.valueBytes());
    this.directory =
        options
            .directory()
            .resolve(
                dataset.size()
                    + "x"
                    + dataset.valueBytes()
                    + (dataset.hasLongKeys() ? "-long-keys" : ""));
  }

  static void requireOwnFolders(List<Side> sides) {
    if (sides.stream().map(Side::folder).distinct().count() < sides.size()) {
      throw new IllegalArgumentException(
          "two sides would use the same data; give one its own with SIDE@FOLDER");
    }
  }

  /** Starts a side within its limits, and returns when its data is loaded, aged and compacted. */
  Session start(Children children, Side side) throws IOException, InterruptedException {
    KeptData data = new KeptData(directory.resolve(side.folder()), dataset.size());
    kept.put(side, data);
    data.dropFromCache();
    Session session = new Session(children, side.store(), data.folder(), NODES, large.limits());
    session.client("");
    for (Server server : session.servers()) {
      System.err.println("process " + server.child().pid() + " serves at " + server.endpoint());
    }
    data.prepare(writes(session), large.age());
    Activity.awaitRest(session.processes());
    return session;
  }

  /** Frees the folder of a side that has stopped. */
  void release(Side side) throws IOException {
    of(side).close();
    kept.remove(side);
  }

  private KeptData.Writes writes(Session session) {
    return new KeptData.Writes() {
      @Override
      public void load(int from, int to) throws IOException, InterruptedException {
        session.load(dataset, from, to);
      }

      @Override
      public long overwrite() throws IOException, InterruptedException {
        Work work = new Work(AGEING_IN_FLIGHT, large.valueBytes());
        Measured puts = session.run("", Operation.STRONG_PUT, work, dataset, AGEING_STEP_MILLIS);
        if (puts.operations() == 0) {
          throw session.client("").child().failure("could not overwrite any key");
        }
        return puts.operations();
      }
    };
  }

  /** Counts the overwrites of a load. Those of hot keys leave the rest of the data as it is. */
  void onLoad(Side side, Workload load, Measured result) throws IOException {
    if (load.work().hotKeys() == 0) {
      of(side).onOverwrites(Math.round(result.operations() * load.operation().writtenKeys()));
    }
  }

  long diskBytes(Side side) throws IOException, InterruptedException {
    return of(side).diskBytes();
  }

  private KeptData of(Side side) {
    return Objects.requireNonNull(kept.get(side));
  }

  /** Returns a line for each side, with its data and its limits. */
  String describe() throws IOException, InterruptedException {
    List<String> lines = new ArrayList<>();
    for (Side side : kept.keySet()) {
      Limits limits = side.store().limits(large.limits());
      lines.add(
          "%s: %s; values of %d bytes; %d MiB on disk; each node has %s and a disk of %d GiB"
              .formatted(
                  side.name(),
                  of(side).describe(),
                  large.valueBytes(),
                  diskBytes(side) >> 20,
                  limits.memoryMib() == 0
                      ? "NO MEMORY LIMIT"
                      : limits.memoryMib() + " MiB of memory",
                  limits.diskGib()));
    }
    return String.join("\n", lines);
  }
}
