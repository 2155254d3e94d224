package io.cairn.reliability.sweep;

import io.cairn.files.DurableFiles;
import io.cairn.node.data.NodeStartException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One case: a file or a folder of a stopped node is damaged, and the node is started. */
final class DamagedFile {
  private static final Logger LOG = LoggerFactory.getLogger(DamagedFile.class);
  private static final Pattern CAUSE =
      Pattern.compile("damaged|missing|lost|[Cc]orrupt|Input/output error");
  private static final Pattern CURE =
      Pattern.compile("(?i)keep th|put .*back|copy the|write .* into|salvage");

  private final Patient patient;

  /** The files and folders of the data directory, by their paths without numbers. */
  private final Map<String, List<Path>> kinds = new TreeMap<>();

  /** Writes, stops or kills the node, and walks its directory. */
  DamagedFile(Patient patient, boolean isKilled) throws IOException {
    this.patient = patient;
    Step.fillJournal(patient);
    if (isKilled) {
      patient.kill();
    } else {
      patient.stop();
    }
    try (Stream<Path> all = Files.walk(patient.data())) {
      for (Path path : all.skip(1).sorted().map(patient.data()::relativize).toList()) {
        String kind =
            path.toString().replaceAll("[0-9a-f-]{36}|[0-9]+(?![0-9]*t?$)|(?<![a-z])[0-9]+", "N");
        kinds.computeIfAbsent(kind, _ -> new ArrayList<>()).add(path);
      }
    }
  }

  Set<String> kinds() {
    return kinds.keySet();
  }

  List<Path> pathsFor(String kind, Harm harm) {
    return kinds.getOrDefault(kind, List.of()).stream()
        .filter(path -> harm.suits(patient.data().resolve(path)))
        .toList();
  }

  /** Runs the case, and leaves the patient well. Returns false if it has no such file now. */
  boolean run(String kind, Harm harm, Random random) throws IOException {
    List<Path> paths = pathsFor(kind, harm);
    if (!paths.isEmpty()) {
      Path path = paths.get(random.nextInt(paths.size()));
      Path sound = patient.data().resolveSibling("sound");
      DurableFiles.delete(sound);
      Patient.copy(patient.data(), sound);
      LOG.info(
          "{} of {} at {}",
          harm,
          path,
          harm.apply(patient.data().resolve(path), patient.disk, random));
      if (!patient.isMember()) {
        startAlone(path, sound);
      }
    }
    patient.start();
    patient.awaitHealed();
    patient.await("has sound files", patient::isVerified);
    patient.awaitHealed();
    return !paths.isEmpty();
  }

  /**
   * A standalone node serves all, or says what is damaged. Afterwards its files are sound again.
   */
  private void startAlone(Path path, Path sound) throws IOException {
    try {
      patient.start();
    } catch (NodeStartException refused) {
      String said = String.valueOf(refused.getMessage());
      Finding.unless(
          CAUSE.matcher(said).find() && CURE.matcher(said).find(),
          "a refused start names no damage, or no cure: " + said);
      // Only the one file is put back, so all keys are there only if the start has harmed no other.
      patient.stop();
      if (Files.isDirectory(sound.resolve(path))) {
        DurableFiles.delete(patient.data().resolve(path));
        Patient.copy(sound.resolve(path), patient.data().resolve(path));
      } else { // in place, because two shards may share the file
        Files.write(patient.data().resolve(path), Files.readAllBytes(sound.resolve(path)));
      }
      return;
    }
    patient.poll(
        "serves all keys, or reports the damage",
        () ->
            patient.writes.areServedBy(patient.client())
                || CAUSE.matcher(patient.node().problems().toString()).find());
    patient.stop();
    patient.replaceData(sound);
  }
}
