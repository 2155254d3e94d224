package io.cairn.fuzz;

import io.cairn.backup.files.BackupTargets;
import io.cairn.cli.backup.TimeTargets;
import io.cairn.node.access.AccessTargets;
import io.cairn.node.cluster.PeerTargets;
import io.cairn.node.metrics.HttpTargets;
import io.cairn.replication.core.transaction.RecordTargets;
import io.cairn.replication.journal.JournalTargets;
import io.cairn.storage.StoreTargets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Jazzer's entry point. The first byte of an input chooses the parser. */
public final class ParserFuzzer {
  private static final List<FuzzTarget> TARGETS = new ArrayList<>();

  private ParserFuzzer() {}

  /** Writes the seeds into the folder of the corpus. */
  public static void fuzzerInitialize(String[] arguments) throws Exception {
    targets().forEach(TARGETS::addAll);
    for (int index = 0; index < TARGETS.size(); index++) {
      FuzzTarget target = TARGETS.get(index);
      for (int number = 0; number < target.seeds().size(); number++) {
        byte[] seed = target.seeds().get(number);
        byte[] input = new byte[1 + seed.length];
        input[0] = (byte) index;
        System.arraycopy(seed, 0, input, 1, seed.length);
        Files.write(Path.of(arguments[0], target.name() + "-" + number), input);
      }
    }
  }

  private static Stream<List<FuzzTarget>> targets() throws IOException {
    return Stream.of(
        RecordTargets.all(),
        JournalTargets.all(),
        PeerTargets.all(),
        StoreTargets.all(),
        BackupTargets.all(),
        AccessTargets.all(),
        HttpTargets.all(),
        TimeTargets.all(),
        TextTargets.all(),
        RequestTargets.all());
  }

  public static void fuzzerTestOneInput(byte[] input) throws Exception {
    if (input.length > 0) {
      TARGETS
          .get((input[0] & 0xff) % TARGETS.size())
          .run(Arrays.copyOfRange(input, 1, input.length));
    }
  }
}
