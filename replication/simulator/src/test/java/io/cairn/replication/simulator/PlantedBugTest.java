package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.fail;

import io.cairn.replication.simulator.elastic.ElasticBug;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each planted bug must be found within its number of seeds, and by the check that is meant for it.
 * The search begins with the seed that found it last. {@code -Dcairn.record=true} records the seeds
 * again. Use it when many have changed and the search takes long.
 */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class PlantedBugTest {

  private static final String SEEDS = "planted-bugs.properties";
  private static final Map<String, String> CAUGHT = new ConcurrentSkipListMap<>();

  private static Properties seeds;

  @BeforeAll
  static void readSeeds() throws IOException {
    seeds = new Properties();
    try (InputStream file = PlantedBugTest.class.getResourceAsStream(SEEDS)) {
      seeds.load(file);
    }
  }

  @AfterAll
  static void maybeRecord() throws IOException {
    if (Boolean.getBoolean("cairn.record")) {
      Path file = Path.of("src/test/resources/io/cairn/replication/simulator").resolve(SEEDS);
      Files.write(file, CAUGHT.entrySet().stream().map(String::valueOf).toList());
    }
  }

  static Stream<PlantedBug> bugs() {
    return Stream.of(
            ReplicaBug.values(),
            AnswerBug.values(),
            ReadBug.values(),
            ConditionBug.values(),
            TransactionBug.values(),
            CommitBug.values(),
            ExpiryBug.values(),
            DiskBug.values(),
            PeerBug.values(),
            ClusterBug.values(),
            ElasticBug.values(),
            OperatorBug.values(),
            FeedBug.values())
        .flatMap(Arrays::stream);
  }

  @ParameterizedTest
  @MethodSource("bugs")
  void isCaughtByItsCheck(PlantedBug bug) {
    Set<String> otherwise = new LinkedHashSet<>();
    int first = Integer.parseInt(seeds.getProperty(bug.name(), "1"));
    int last = first + bug.seeds() - 1;
    for (int seed = first; seed <= last; seed++) {
      try {
        bug.run(seed);
      } catch (AssertionError found) {
        String message = String.valueOf(found.getMessage());
        if (message.startsWith(bug.expected())) {
          System.out.printf("%s: seed %d: %s%n", bug, seed, message);
          CAUGHT.put(bug.name(), String.valueOf(seed));
          return;
        }
        otherwise.add(message);
      }
    }
    fail(
        "%s was not caught: one of the seeds %d to %d must fail with \"%s...\". Other failures: %s",
        bug, first, last, bug.expected(), otherwise);
  }
}
