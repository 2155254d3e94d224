package io.cairn.node.process;

import com.sun.management.OperatingSystemMXBean;
import io.cairn.node.config.NodeConfig;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;

/**
 * The memory that a node may use, in bytes. Excludes the log's mapped files and the system's file
 * cache, because the system frees them when it needs memory.
 *
 * @param available memory of the machine, or the limit of its container
 * @param heap the largest Java heap
 * @param network buffers for received and sent data; Java lets them grow as large as the heap
 * @param writeBuffers data that is not in the store's files yet
 * @param blockCache data read from the store's files, as blocks and as rows. Neither counts towards
 *     Java's limit for direct buffers.
 */
public record MemoryPlan(
    long available, long heap, long network, long writeBuffers, long blockCache) {
  private static final long MIB = 1 << 20;

  /**
   * Java's classes, compiled code, threads and collector, as measured on a member with 64 shards.
   */
  static final long JAVA_BYTES = 200 * MIB;

  static final long MIN_CACHE_BYTES = 16 * MIB;

  /** Below what Java reports for the largest default heap, 1 GiB. */
  private static final long SMALL_HEAP_BYTES = 768 * MIB;

  private static final long MAX_EMBEDDED_CACHE_BYTES = 256 * MIB;

  public static MemoryPlan ofThisProcess(NodeConfig config) {
    return of(machineBytes(), Runtime.getRuntime().maxMemory(), config.storage());
  }

  /**
   * Divides the available memory. Unless the block cache's size is configured, it is a quarter of
   * the memory, but at most half of what the other parts leave, and at most four times a small
   * heap: such a node stays small.
   */
  static MemoryPlan of(long available, long heap, NodeConfig.Storage storage) {
    long writeBuffers = storage.writeMemoryBytes(available); // all of it, because shards split
    long blockCache = Math.max(MIB, storage.blockCacheBytes());
    if (storage.blockCacheBytes() == 0) {
      long most = heap < SMALL_HEAP_BYTES ? 4 * heap : available;
      long left = available - 2 * heap - writeBuffers - JAVA_BYTES;
      blockCache = Math.max(MIN_CACHE_BYTES, Math.min(most, Math.min(available / 4, left / 2)));
    }
    return new MemoryPlan(available, heap, heap, writeBuffers, blockCache);
  }

  /** The block cache of an embedded node; small, because the program needs the memory itself. */
  public static long embeddedBlockCacheBytes(long available) {
    return Math.clamp(available / 32, MIN_CACHE_BYTES, MAX_EMBEDDED_CACHE_BYTES);
  }

  /** The memory of the machine, or the lowest limit of the cgroups in which the process runs. */
  public static long machineBytes() {
    return Math.min(
        ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class).getTotalMemorySize(),
        Cgroups.memoryLimit(Path.of("/")));
  }

  long total() {
    return heap + network + writeBuffers + blockCache + JAVA_BYTES;
  }

  boolean fits() {
    return total() <= available;
  }

  /** Describes the plan to users. */
  @Override
  public String toString() {
    return "up to "
        + mib(total())
        + " of "
        + mib(available)
        + ": Java heap "
        + mib(heap)
        + ", network "
        + mib(network)
        + ", write buffers "
        + mib(writeBuffers)
        + ", block cache "
        + mib(blockCache)
        + ", Java itself "
        + mib(JAVA_BYTES)
        + (fits()
            ? ""
            : ". That is too much, the system may end the node: lower CAIRN_HEAP,"
                + " storage.block-cache or storage.write-memory");
  }

  private static String mib(long bytes) {
    return (bytes + MIB / 2) / MIB + " MiB";
  }
}
