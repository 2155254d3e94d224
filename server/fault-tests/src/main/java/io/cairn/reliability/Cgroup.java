package io.cairn.reliability;

import io.cairn.rig.Program;
import io.cairn.rig.Waits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A control group of Linux, of version 1 or 2, that limits memory and CPU time. Needs root. */
public record Cgroup(String name) {
  private static final Path ROOT = Path.of("/sys/fs/cgroup");
  private static final boolean IS_UNIFIED = Files.exists(ROOT.resolve("cgroup.controllers"));

  /** The default of Linux and Kubernetes. */
  private static final int PERIOD_MICROS = 100_000;

  /** Creates the group. A limit of 0 stands for none. */
  public void create(int memoryMib, double processors) throws IOException {
    for (Path folder : folders()) {
      Files.createDirectory(folder);
    }
    if (memoryMib > 0) {
      Files.writeString(
          folder("memory").resolve(IS_UNIFIED ? "memory.max" : "memory.limit_in_bytes"),
          memoryMib + "M");
    }
    if (processors > 0) {
      Files.writeString(
          folder("cpu").resolve(IS_UNIFIED ? "cpu.max" : "cpu.cfs_quota_us"),
          Long.toString(Math.round(processors * PERIOD_MICROS)));
    }
  }

  /** Returns a program that starts inside the group, because Java reads its limits only once. */
  public Program running(List<String> command) {
    StringBuilder enter = new StringBuilder();
    folders().forEach(folder -> enter.append("echo $$ >" + folder + "/cgroup.procs && "));
    List<String> words = new ArrayList<>(List.of("sh", "-c", enter + "exec \"$0\" \"$@\""));
    words.addAll(command);
    return () -> new ProcessBuilder(words);
  }

  /** Deletes the group, once the kernel has removed its last process. */
  public void delete() throws IOException {
    for (Path folder : folders()) {
      if (!Waits.until(
          Duration.ofSeconds(30), 50, () -> Files.notExists(folder) || folder.toFile().delete())) {
        throw new IOException("A process still runs in " + folder + ".");
      }
    }
  }

  private List<Path> folders() {
    return Stream.of("memory", "cpu").map(this::folder).distinct().toList();
  }

  private Path folder(String controller) {
    return ROOT.resolve(IS_UNIFIED ? "" : controller).resolve(name);
  }
}
