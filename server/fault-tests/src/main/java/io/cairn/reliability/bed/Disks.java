package io.cairn.reliability.bed;

import io.cairn.reliability.Shell;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;

/**
 * A file system for each node, in an image file. The images are on an xfs that can copy a file
 * atomically by sharing its blocks (reflink). Such a copy is what the disk would contain after a
 * power cut: everything that was synced, and of the rest only what the kernel happened to have
 * written. The mounts end with the run's {@link Namespaces}.
 */
public final class Disks {
  private static final String SIZE = "8G";
  private static final String STORE_SIZE = "80G";

  private final Path folder;
  private final Path store;
  private final List<Path> mounts = new ArrayList<>();

  Disks(Path folder) {
    this.folder = folder;
    store = folder.resolve("disks");
  }

  /** Creates the next file system, and returns where it is mounted. */
  Path add(Installation.Disk kind) throws IOException {
    if (mounts.isEmpty()) {
      mount(folder.resolve("disks.img"), STORE_SIZE, "mkfs.xfs -q -m reflink=1 -l size=64m", store);
    }
    Path mount = folder.resolve("disk-" + (mounts.size() + 1));
    mounts.add(mount);
    mount(
        image(mount),
        SIZE,
        kind == Installation.Disk.XFS ? "mkfs.xfs -q" : "mkfs.ext4 -q -F -m 0",
        mount);
    return mount;
  }

  private static void mount(Path image, String size, String format, Path mount) throws IOException {
    Shell.run("truncate", "-s", size, image.toString());
    Shell.run("sh", "-c", format + " \"$0\"", image.toString());
    Shell.run("mount", "-o", "loop", image.toString(), Files.createDirectories(mount).toString());
  }

  private Path image(Path mount) {
    return store.resolve(mount.getFileName() + ".img");
  }

  private Path copy(Path mount) {
    return store.resolve(mount.getFileName() + ".copy");
  }

  /** Saves the present content of all disks. No node may confirm a write meanwhile. */
  public void keepAll() throws IOException {
    for (Path mount : mounts) {
      Shell.run("cp", "--reflink=always", image(mount).toString(), copy(mount).toString());
    }
  }

  /**
   * Restores the saved content of all disks; later writes are lost. No process may use the disks.
   */
  public void bringBackAll() throws IOException {
    for (Path mount : mounts) {
      Shell.run("umount", mount.toString());
      Files.move(copy(mount), image(mount), StandardCopyOption.REPLACE_EXISTING);
      Shell.run("mount", "-o", "loop", image(mount).toString(), mount.toString());
    }
  }
}
