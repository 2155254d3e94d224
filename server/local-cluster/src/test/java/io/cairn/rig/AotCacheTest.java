package io.cairn.rig;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class AotCacheTest {
  static final class Trained {
    public static void main(String[] args) throws IOException {
      if (args.length > 1) {
        Files.createTempFile(Path.of(args[0]), "run", "");
      }
    }
  }

  static final class Maker {
    public static void main(String[] args) throws IOException {
      new AotCache(Path.of(args[0]), "id")
          .maybeMake(List.of("-cp", args[1], Trained.class.getName(), args[2]));
    }
  }

  private static final String JAVA =
      Path.of(System.getProperty("java.home"), "bin", "java").toString();

  @TempDir Path folder;

  @Test
  void onlyAWholeArchiveWithTheSameIdIsUsed() throws Exception {
    Path archive = folder.resolve("archive");
    List<String> program = List.of("-cp", writeJar().toString(), Trained.class.getName());
    AotCache data = new AotCache(archive, "these jars");
    assertThat(data.options()).isEmpty();

    data.maybeMake(program);

    assertThat(loadsFromArchive(data, program)).isTrue();
    assertThat(new AotCache(archive, "other jars").options()).isEmpty();

    byte[] bytes = Files.readAllBytes(archive);
    Arrays.fill(bytes, 8192, bytes.length, (byte) 0);
    Files.write(archive, bytes);
    assertThat(loadsFromArchive(data, program)).as("damaged").isFalse();

    Files.write(archive, Arrays.copyOf(bytes, 8192));
    assertThat(data.options()).as("shortened").isEmpty();
  }

  @Test
  void aFailedTrainingIsRepeatedOnlyAfterADay() throws IOException {
    AotCache data = new AotCache(folder.resolve("archive"), "id");
    Path idFile = folder.resolve("archive.id");
    data.maybeMake(List.of("--no-such-option"));
    assertThat(data.options()).isEmpty();

    for (int hours : List.of(23, 25)) {
      long seconds = System.currentTimeMillis() / 1000 - 3600L * hours;
      FileTime failed = FileTime.from(seconds, TimeUnit.SECONDS);
      Files.setLastModifiedTime(idFile, failed);
      data.maybeMake(List.of("--no-such-option"));
      assertThat(Files.getLastModifiedTime(idFile).equals(failed)).isEqualTo(hours < 24);
    }
    assertThat(folder.toFile().list()).containsExactly("archive.id");
  }

  @Test
  void oneOfManyMakesItAndTidiesUp(@TempDir Path runs) throws Exception {
    Path archive = folder.resolve("archive");
    Files.createDirectories(folder.resolve("archive.training/by a killed one"));
    ProcessBuilder maker =
        new ProcessBuilder(
            JAVA,
            "-cp",
            System.getProperty("java.class.path"),
            Maker.class.getName(),
            archive.toString(),
            writeJar().toString(),
            runs.toString());

    for (Process process : List.of(maker.start(), maker.start(), maker.start())) {
      assertThat(process.waitFor()).isZero();
    }

    assertThat(runs.toFile().list()).hasSize(1);
    assertThat(new AotCache(archive, "id").options()).isNotEmpty();
    assertThat(folder.toFile().list()).containsOnly("archive", "archive.id", "trained.jar");
  }

  private Path writeJar() throws IOException {
    Path jar = folder.resolve("trained.jar");
    String name = Trained.class.getName().replace('.', '/') + ".class";
    try (JarOutputStream out = new JarOutputStream(Files.newOutputStream(jar))) {
      out.putNextEntry(new JarEntry(name));
      Files.copy(Path.of("target", "test-classes", name), out);
    }
    return jar;
  }

  private static boolean loadsFromArchive(AotCache data, List<String> program) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(JAVA);
    command.addAll(data.options());
    command.add("-Xlog:class+load");
    command.addAll(program);
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String loaded = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(loaded).isZero();
    return loaded.contains(Trained.class.getName() + " source: shared objects file");
  }
}
