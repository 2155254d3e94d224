package io.cairn.backup.year;

import io.cairn.files.DurableFiles;
import io.cairn.node.random.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import net.jqwik.api.Data;
import net.jqwik.api.ForAll;
import net.jqwik.api.FromData;
import net.jqwik.api.Property;
import net.jqwik.api.Tag;
import net.jqwik.api.Tuple.Tuple1;

/**
 * A year of backups, restores and mishaps on real nodes. A command that succeeds has done what it
 * said, and no command destroys the newest sound backup. {@link Operator} has the events, and
 * {@link Commands} the checks. The seed repeats the draws, but not the race between an old run's
 * last cut and a new run's first.
 */
@Tag("slow")
@Tag("drawn")
class OperatorYearProperties {

  @Data
  Iterable<Tuple1<Long>> seeds() {
    return Seeds.orElse(1);
  }

  @Property
  @FromData("seeds")
  void successIsTrueAndAWayBackRemains(@ForAll long seed) throws IOException {
    Path folder = Files.createTempDirectory("cairn-year");
    Path transcript = Path.of("target", "year-" + seed + ".txt").toAbsolutePath();
    Model model = new Model();
    try (Operator operator = new Operator(seed, folder, model)) {
      operator.playYear();
    } catch (AssertionError | IOException | RuntimeException failed) {
      throw new AssertionError(
          failed
              + "\nThe events are in "
              + transcript
              + "\nRepeat them: ./mvnw -pl server/backup -am test -Dtest=OperatorYearProperties"
              + " -Dsurefire.failIfNoSpecifiedTests=false -Dcairn.random.seed="
              + seed
              + " -Dcairn.year.members="
              + Site.MEMBERS,
          failed);
    } finally {
      Files.write(transcript, model.transcript);
      DurableFiles.delete(folder);
    }
  }
}
