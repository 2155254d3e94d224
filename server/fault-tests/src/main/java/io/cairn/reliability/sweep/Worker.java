package io.cairn.reliability.sweep;

import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.FaultyDisk.Fault;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.rig.LocalNodes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A process of the {@link Sweep}, which runs on the faulty disk. It reads the names of parts from
 * its input, prints a line for each case and an empty one after each part, and logs to stderr.
 */
final class Worker {
  /**
   * The part that leaves directories of level 1 for the others. Its process knows no other level.
   */
  static final String OLD_DIRECTORIES = "old-directories";

  private static final Logger LOG = LoggerFactory.getLogger(Worker.class);

  /** The paths that are damaged. The faulty disk reads the same variable. */
  private static final Pattern FILES =
      Pattern.compile(System.getenv().getOrDefault("SWEEP_FILES", ""));

  private final FaultyDisk disk = FaultyDisk.ofThisProcess();
  private final Path folder;
  private final String host;
  private final long seed;

  /** One case in so many is run. */
  private final int stride;

  private @Nullable Patient patient;
  private int patients;
  private int casesOfPatient;

  private interface Case {
    /** Returns false if there was nothing to fail or to damage. */
    boolean run(Patient patient, Random random) throws IOException;
  }

  private Worker(String[] args) throws IOException {
    folder = Path.of(args[0]);
    host = args[1];
    seed = Long.parseLong(args[2]);
    stride = Integer.parseInt(args[3]);
  }

  public static void main(String[] args) {
    try (BufferedReader parts =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      Worker worker = new Worker(args);
      for (String part = parts.readLine(); part != null; part = parts.readLine()) {
        worker.run(part);
        System.out.println();
      }
    } catch (IOException | RuntimeException | Error failed) {
      LOG.error("The sweep cannot continue", failed);
    } finally {
      Runtime.getRuntime().halt(0); // failed nodes have left threads
    }
  }

  private void run(String part) throws IOException {
    String[] words = part.split(" ", -1);
    boolean isMember = words[0].equals(Sweep.MEMBER) || words[0].equals(Sweep.ALL);
    int first = new SplittableRandom(seed + part.hashCode()).nextInt(stride);
    switch (words[1]) {
      case OLD_DIRECTORIES -> {
        Patient old = patient(isMember, Step.RESTART);
        old.close();
        patient = null;
        Files.move(old.data(), home().resolve("node-" + Patient.ID));
        Files.move(home(), oldDirectories(isMember));
      }
      case Sweep.KILLED, Sweep.STOPPED ->
          damageFiles(part, isMember, words[1].equals(Sweep.KILLED), Harm.valueOf(words[2]), first);
      case Sweep.PASSING ->
          passFault(part, isMember, Activity.valueOf(words[2]), Fault.valueOf(words[3]), first);
      default -> failStep(part, isMember, Step.valueOf(words[1]), Fault.valueOf(words[2]), first);
    }
    discharge(false);
  }

  private void failStep(String part, boolean isMember, Step step, Fault fault, int first)
      throws IOException {
    // Threads vary the number of operations, so one step that ends too early proves nothing.
    for (int next = first + 1, misses = 0, findings = 0;
        misses * stride < 3 && findings < 10;
        next += stride) {
      int number = next;
      Outcome outcome =
          attempt(
              part + " " + number,
              isMember,
              step,
              (one, random) -> new FailedStep(one, fault).run(step, number, random) >= number);
      misses = outcome == Outcome.NOT_REACHED ? misses + 1 : 0;
      findings += outcome == Outcome.FAILED ? 1 : 0;
    }
  }

  /** Runs at least one case, however large the stride. */
  private void passFault(String part, boolean isMember, Activity activity, Fault fault, int first)
      throws IOException {
    // A full disk fails only some operations, and a lasting fault fails all reads after its first.
    int operations =
        fault == Fault.IO_ERROR_ONCE ? activity.operations : (activity.operations + 3) / 4;
    for (int next = first % operations + 1; next <= operations; next += stride) {
      int number = next;
      attempt(
          part + " " + number,
          isMember,
          Step.RESTART,
          (one, random) ->
              new PassingFault(one, activity, fault).run(part.startsWith(Sweep.ALL), number));
      if (casesOfPatient >= PassingFault.CASES_OF_A_PATIENT) {
        discharge(false);
      }
    }
  }

  private void damageFiles(String part, boolean isMember, boolean isKilled, Harm harm, int first)
      throws IOException {
    List<String> kinds = new ArrayList<>();
    attempt(
        part,
        isMember,
        Step.RESTART,
        (one, random) -> {
          DamagedFile walk = new DamagedFile(one, isKilled);
          walk.kinds().stream()
              .filter(FILES.asPredicate())
              .filter(kind -> !walk.pathsFor(kind, harm).isEmpty())
              .forEach(kinds::add);
          return walk.run("", harm, random);
        });
    for (int i = first; i < kinds.size(); i += stride) {
      String kind = kinds.get(i);
      attempt(
          part + " " + kind,
          isMember,
          Step.RESTART,
          (one, random) -> new DamagedFile(one, isKilled).run(kind, harm, random));
    }
  }

  /** The first word of a case's line. */
  enum Outcome {
    PASSED,
    FAILED,
    NOT_REACHED
  }

  private Outcome attempt(String name, boolean isMember, Step step, Case work) throws IOException {
    LOG.info("=== {}", name);
    Outcome outcome;
    String finding = "";
    try {
      Random random = new Random(new SplittableRandom(seed + name.hashCode()).nextLong());
      outcome = work.run(patient(isMember, step), random) ? Outcome.PASSED : Outcome.NOT_REACHED;
    } catch (IOException | RuntimeException failed) {
      LOG.error("=== {} has failed", name, failed);
      outcome = Outcome.FAILED;
      finding = " in " + home() + ": " + failed.toString().replace('\n', ' ');
    }
    System.out.println(outcome + " " + name + " (" + disk.victimOrNull() + ")" + finding);
    if (outcome == Outcome.FAILED || ++casesOfPatient >= step.casesOfAPatient()) {
      discharge(outcome == Outcome.FAILED);
    }
    return outcome;
  }

  /** Returns the patient of the last case, or a new one that has keys in table files and logs. */
  private Patient patient(boolean isMember, Step step) throws IOException {
    if (patient != null) {
      return patient;
    }
    patients++;
    casesOfPatient = 0;
    Patient made = new Patient(disk, Files.createDirectories(home()), host, isMember);
    patient = made;
    if (step == Step.FIRST_START) {
      return made;
    }
    if (step == Step.LEVEL_RISE) {
      Patient.copy(oldDirectories(isMember), home());
    }
    made.start();
    made.await(
        "begins",
        () ->
            made.isWell()
                && Step.set(made, ClusterSetting.PLACEMENT_HOLD)
                && made.writes.add(made.client(), 20, 300));
    if (step != Step.LEVEL_RISE) {
      made.await("reaches the newest level", () -> Step.rise(made));
      made.stop();
      made.start();
    }
    made.awaitHealed();
    return made;
  }

  private Path home() {
    return folder.resolve(Integer.toString(patients));
  }

  private Path oldDirectories(boolean isMember) {
    return folder.resolveSibling(isMember ? "old-members" : "old-standalone");
  }

  private void discharge(boolean keepsFiles) throws IOException {
    if (patient != null) {
      patient.close();
      patient = null;
      if (!keepsFiles) {
        LocalNodes.delete(home());
      }
    }
  }
}
