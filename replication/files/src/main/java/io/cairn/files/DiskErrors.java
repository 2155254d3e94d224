package io.cairn.files;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Distinguishes a full disk, which a node waits out, from a broken one. Thread-safe; a call may
 * wait for the disk.
 *
 * <p>Java reports an errno only as text in the user's language. So this class learns the two texts
 * that it needs from Linux, by causing those errors on special files. A used-up quota has no such
 * file, and shows only in {@link Room#lacksInodes}.
 */
public final class DiskErrors {

  /**
   * Learns the text of ENOSPC from {@code /dev/full}, and that of EIO from {@code /proc/self/mem}.
   */
  public static final DiskErrors SYSTEM =
      new DiskErrors(
          () -> provoke("/dev/full", StandardOpenOption.WRITE),
          () -> provoke("/proc/self/mem", StandardOpenOption.READ));

  /** The free space of a file system. */
  public interface Room {
    long usableBytes() throws IOException;

    /** True if too few files can be made, whatever the free space is. */
    boolean lacksInodes();

    /**
     * @param directory if it does not exist yet, its parent is measured
     */
    static Room of(Path directory, BooleanSupplier lacksInodes) {
      return new Room() {
        @Override
        public long usableBytes() throws IOException {
          Path existing = Files.exists(directory) ? directory : directory.resolveSibling("");
          return Files.getFileStore(existing).getUsableSpace();
        }

        @Override
        public boolean lacksInodes() {
          return lacksInodes.getAsBoolean();
        }
      };
    }
  }

  private final Supplier<Optional<String>> noSpaceText;
  private final Supplier<Optional<String>> ioErrorText;

  DiskErrors(Supplier<Optional<String>> noSpaceText, Supplier<Optional<String>> ioErrorText) {
    this.noSpaceText = noSpaceText;
    this.ioErrorText = ioErrorText;
  }

  /**
   * True if the disk is full now, or was when the work failed. The work may then succeed later.
   *
   * @param failure null if it is unknown
   * @param neededBytes the disk counts as full with fewer free bytes than this
   */
  public boolean isFull(@Nullable Throwable failure, Room room, long neededBytes) {
    try {
      return room.usableBytes() < neededBytes || room.lacksInodes() || isNoSpace(failure);
    } catch (IOException unknown) {
      return isNoSpace(failure);
    }
  }

  private boolean isNoSpace(@Nullable Throwable failure) {
    return says(failure, "No space left")
        || says(failure, "not enough space")
        || saysTranslated(failure, noSpaceText);
  }

  /** True for EIO, with which the device itself fails. */
  public boolean isIoError(Throwable failure) {
    return says(failure, "Input/output error")
        || (!isNoSpace(failure) && saysTranslated(failure, ioErrorText));
  }

  /**
   * True if an fsync failed. The file must not be used again, even if the disk was only full: the
   * page cache may show what the disk does not have (PostgreSQL's "fsyncgate").
   */
  public static boolean isFailedFsync(@Nullable Throwable failure) {
    return causes(failure)
        .flatMap(cause -> Arrays.stream(cause.getStackTrace()))
        .map(StackTraceElement::getMethodName)
        .anyMatch(method -> method.startsWith("force") || method.startsWith("fsync"));
  }

  private static boolean saysTranslated(
      @Nullable Throwable failure, Supplier<Optional<String>> text) {
    return failure != null && text.get().filter(words -> says(failure, words)).isPresent();
  }

  private static boolean says(@Nullable Throwable failure, String words) {
    return causes(failure).anyMatch(cause -> String.valueOf(cause.getMessage()).contains(words));
  }

  private static Stream<Throwable> causes(@Nullable Throwable failure) {
    return failure == null
        ? Stream.empty()
        : Stream.concat(Stream.of(failure), causes(failure.getCause()));
  }

  /**
   * Returns the text of the error that accessing the first byte of this file causes; empty on other
   * systems.
   */
  static Optional<String> provoke(String file, StandardOpenOption access) {
    try (FileChannel channel = FileChannel.open(Path.of(file), access)) {
      ByteBuffer one = ByteBuffer.allocate(1);
      var _ = access == StandardOpenOption.READ ? channel.read(one) : channel.write(one);
      return Optional.empty();
    } catch (FileSystemException notOpened) {
      return Optional.empty();
    } catch (IOException wanted) {
      return Optional.ofNullable(wanted.getMessage());
    }
  }
}
