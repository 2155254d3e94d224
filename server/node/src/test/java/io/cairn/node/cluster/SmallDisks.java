package io.cairn.node.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** File systems in memory that really fill up. Mounting them needs root. */
public final class SmallDisks {
  private final List<Path> mounts = new ArrayList<>();

  public void mount(Path directory, long bytes) throws IOException, InterruptedException {
    Files.createDirectories(directory);
    assertThat(run("mount", "-t", "tmpfs", "-o", "size=" + bytes, "tmpfs", directory.toString()))
        .as("only root can mount a file system")
        .isTrue();
    mounts.add(directory);
  }

  /** Resizes a disk, so that its present files take this share of it. */
  static void makeFull(Path disk, double share) throws IOException, InterruptedException {
    resize(disk, (long) (usedBytes(disk) / share));
  }

  public static void leaveFree(Path disk, long bytes) throws IOException, InterruptedException {
    resize(disk, usedBytes(disk) + bytes);
  }

  private static void resize(Path disk, long bytes) throws IOException, InterruptedException {
    assertThat(run("mount", "-o", "remount,size=" + bytes, disk.toString())).isTrue();
  }

  public static long usedBytes(Path disk) throws IOException {
    FileStore store = Files.getFileStore(disk);
    return store.getTotalSpace() - store.getUsableSpace();
  }

  /** Chronicle Queue releases its mappings a little after it is closed. */
  public void unmountAll() {
    mounts.forEach(disk -> await().until(() -> run("umount", disk.toString())));
  }

  private static boolean run(String... command) throws IOException, InterruptedException {
    return new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.DISCARD)
            .start()
            .waitFor()
        == 0;
  }
}
