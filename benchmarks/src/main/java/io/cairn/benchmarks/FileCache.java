package io.cairn.benchmarks;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.nio.file.Path;

/** The file cache of Linux. */
@SuppressWarnings("restricted")
final class FileCache {
  private static final int POSIX_FADV_DONTNEED = 4;

  private static final MethodHandle OPEN =
      link(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle FADVISE =
      link(
          "posix_fadvise",
          FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
  private static final MethodHandle CLOSE =
      link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));

  private FileCache() {}

  private static MethodHandle link(
      String name, FunctionDescriptor function, Linker.Option... options) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(linker.defaultLookup().findOrThrow(name), function, options);
  }

  /** Drops the pages of a file, so that its next reads go to the disk. The file may be gone. */
  static void drop(Path path) {
    try (Arena arena = Arena.ofConfined()) {
      int file = (int) OPEN.invokeExact(arena.allocateFrom(path.toString()), 0);
      if (file >= 0) {
        int _ = (int) FADVISE.invokeExact(file, 0L, 0L, POSIX_FADV_DONTNEED);
        int _ = (int) CLOSE.invokeExact(file);
      }
    } catch (Throwable failed) {
      throw new IllegalStateException(failed);
    }
  }
}
