package io.cairn.replication.simulator;

import static org.assertj.core.api.Assertions.fail;

import io.cairn.replication.simulator.world.Transcript;
import io.cairn.testdefaults.CommitSeed;
import java.lang.reflect.Field;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Each planted bug must be found by the check that is meant for it, in the kind of run that it
 * names.
 */
@Tag("slow")
@Execution(ExecutionMode.CONCURRENT)
class PlantedBugTest {
  /**
   * Most bugs are found within 10 seeds, and all within about 300. The limit leaves room, because
   * each change of the product changes the runs.
   */
  private static final int SEEDS = 2_000;

  private static final List<Class<?>> FAMILIES =
      List.of(
          ReplicaBug.class,
          AnswerBug.class,
          ReadBug.class,
          ConditionBug.class,
          TransactionBug.class,
          CommitBug.class,
          ExpiryBug.class,
          DiskBug.class,
          PeerBug.class,
          ClusterBug.class,
          AbsenceBug.class,
          SplitBug.class,
          MergeBug.class,
          OperatorBug.class,
          CutBug.class,
          FeedBug.class,
          ClusterRuleBug.class);

  static List<Named<PlantedBug>> all() {
    return FAMILIES.stream().flatMap(PlantedBugTest::bugsOf).toList();
  }

  static Stream<Named<PlantedBug>> ofThisCommit() {
    return CommitSeed.oneIn(8, all());
  }

  private static Stream<Named<PlantedBug>> bugsOf(Class<?> family) {
    return Stream.of(family.getDeclaredFields())
        .filter(field -> field.getType() == PlantedBug.class)
        .map(field -> Named.of(field.getName(), valueOf(field)));
  }

  private static PlantedBug valueOf(Field field) {
    try {
      return (PlantedBug) field.get(null);
    } catch (IllegalAccessException hidden) {
      throw new LinkageError(field.toString(), hidden);
    }
  }

  @Tag("soak")
  @ParameterizedTest
  @MethodSource("all")
  void soIsEveryBug(PlantedBug bug, TestInfo test) {
    isCaughtByItsCheck(bug, test);
  }

  @ParameterizedTest
  @MethodSource("ofThisCommit")
  void isCaughtByItsCheck(PlantedBug bug, TestInfo test) {
    Set<String> otherwise = new LinkedHashSet<>();
    for (int seed = 1; seed <= SEEDS; seed++) {
      try {
        new Simulation(seed, bug.bias(), bug.parts(), Transcript.none()).run();
      } catch (AssertionError found) {
        String message = String.valueOf(found.getMessage());
        if (message.startsWith(bug.expected())) {
          System.out.printf("%s: seed %d: %s%n", test.getDisplayName(), seed, message);
          return;
        }
        otherwise.add(message);
      }
    }
    fail(
        "None of %d seeds fails with \"%s...\". Other failures: %s",
        SEEDS, bug.expected(), otherwise.stream().limit(10).toList());
  }
}
