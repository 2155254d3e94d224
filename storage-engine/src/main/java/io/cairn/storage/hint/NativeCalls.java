package io.cairn.storage.hint;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SymbolLookup;
import java.lang.invoke.MethodHandle;
import java.util.stream.Stream;

/**
 * The functions of the C library and of RocksDB's native library that hints need. Use them only if
 * {@link #exist}, and after RocksDB has been loaded.
 */
@SuppressWarnings("restricted") // RocksDB needs native access anyway
final class NativeCalls {
  /** The size of a {@code struct rusage}, which also covers a {@code struct iovec}. */
  static final int STRUCT_BYTES = 144;

  private static final int O_RDONLY_CLOEXEC = 0x80000;
  private static final int POSIX_FADV_RANDOM = 1;
  private static final int POSIX_FADV_WILLNEED = 3;
  private static final int RWF_NOWAIT = 8;
  private static final int RUSAGE_THREAD = 1;
  private static final int RU_INBLOCK = 88;

  private static final String HASH_64 = "_ZN7rocksdb6Hash64EPKcm";
  private static final String LZ4 = "LZ4_decompress_safe";

  private NativeCalls() {}

  /** Returns true on 64-bit Linux, if both libraries export what is needed. */
  static boolean exist() {
    try {
      return System.getProperty("os.name").equals("Linux")
          && ADDRESS.byteSize() == Long.BYTES
          && Stream.of("preadv2", HASH_64, LZ4).allMatch(name -> symbols().find(name).isPresent());
    } catch (UnsupportedOperationException noLinker) {
      return false;
    }
  }

  private static SymbolLookup symbols() {
    return SymbolLookup.loaderLookup().or(Linker.nativeLinker().defaultLookup());
  }

  /** Linking takes tens of milliseconds, so it waits for the first hint. */
  private static final class Linked {
    /** For functions that never block, and are given arrays of the heap. */
    private static final Linker.Option ON_HEAP = Linker.Option.critical(true);

    static final MethodHandle OPEN =
        link(
            "open",
            FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT),
            Linker.Option.firstVariadicArg(2));
    static final MethodHandle CLOSE = link("close", FunctionDescriptor.of(JAVA_INT, JAVA_INT));
    static final MethodHandle PREADV2 =
        link(
            "preadv2",
            FunctionDescriptor.of(JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, JAVA_INT));
    static final MethodHandle FADVISE =
        link(
            "posix_fadvise",
            FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT));
    static final MethodHandle GETRUSAGE =
        link("getrusage", FunctionDescriptor.of(JAVA_INT, JAVA_INT, ADDRESS));
    static final MethodHandle HASH =
        link(HASH_64, FunctionDescriptor.of(JAVA_LONG, ADDRESS, JAVA_LONG), ON_HEAP);
    static final MethodHandle DECOMPRESS =
        link(LZ4, FunctionDescriptor.of(JAVA_INT, ADDRESS, ADDRESS, JAVA_INT, JAVA_INT), ON_HEAP);

    private static MethodHandle link(
        String name, FunctionDescriptor function, Linker.Option... options) {
      return Linker.nativeLinker().downcallHandle(symbols().findOrThrow(name), function, options);
    }
  }

  /** Returns a descriptor for reading, or -1. */
  static int open(MemorySegment path) {
    try {
      return (int) Linked.OPEN.invokeExact(path, O_RDONLY_CLOEXEC);
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  static void close(int file) {
    try {
      int _ = (int) Linked.CLOSE.invokeExact(file);
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  /**
   * Reads bytes of a file. Returns true if all of them were read.
   *
   * @param waits false to fail unless they are in the file cache
   * @param struct scratch memory of {@link #STRUCT_BYTES}
   */
  static boolean read(
      int file, long offset, MemorySegment into, long length, boolean waits, MemorySegment struct) {
    struct.set(JAVA_LONG, 0, into.asSlice(0, length).address());
    struct.set(JAVA_LONG, Long.BYTES, length);
    try {
      int flags = waits ? 0 : RWF_NOWAIT;
      return (long) Linked.PREADV2.invokeExact(file, struct, 1, offset, flags) == length;
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  /** Starts to read bytes of a file into the file cache, and does not wait for them. */
  static void willNeed(int file, long offset, long length) {
    if (length > 0) { // 0 would stand for the rest of the file
      advise(file, offset, length, POSIX_FADV_WILLNEED);
    }
  }

  /** Keeps the kernel from reading ahead of the reads through this descriptor. */
  static void readsRandomly(int file) {
    advise(file, 0, 0, POSIX_FADV_RANDOM);
  }

  private static void advise(int file, long offset, long length, int advice) {
    try {
      int _ = (int) Linked.FADVISE.invokeExact(file, offset, length, advice);
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  /**
   * Returns the number of sectors that this thread has asked the disks for.
   *
   * @param struct scratch memory of {@link #STRUCT_BYTES}
   */
  static long sectorsRead(MemorySegment struct) {
    try {
      int _ = (int) Linked.GETRUSAGE.invokeExact(RUSAGE_THREAD, struct);
      return struct.get(JAVA_LONG, RU_INBLOCK);
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  /** Returns the hash by which RocksDB's Bloom filters know a key. */
  static long hash(byte[] key) {
    try {
      return (long) Linked.HASH.invokeExact(MemorySegment.ofArray(key), (long) key.length);
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  /** Decompresses a block of LZ4. Returns true if it has exactly filled the target. */
  static boolean decompress(byte[] source, int from, int to, byte[] target) {
    MemorySegment block = MemorySegment.ofArray(source).asSlice(from, to - from);
    MemorySegment plain = MemorySegment.ofArray(target);
    try {
      return (int) Linked.DECOMPRESS.invokeExact(block, plain, to - from, target.length)
          == target.length;
    } catch (Throwable failed) {
      throw unchecked(failed);
    }
  }

  private static RuntimeException unchecked(Throwable failed) {
    return switch (failed) {
      case Error error -> throw error;
      case RuntimeException unchecked -> unchecked;
      default -> new IllegalStateException(failed); // a native function throws nothing
    };
  }
}
