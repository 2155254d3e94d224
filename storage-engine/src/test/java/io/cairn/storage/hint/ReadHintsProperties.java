package io.cairn.storage.hint;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.jqwik.api.Assume;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDBException;
import org.rocksdb.TableProperties;

class ReadHintsProperties {
  private static final Pattern DAMAGED_BLOCK =
      Pattern.compile("(\\d+\\.sst) offset (\\d+) size (\\d+)");
  private static final String NO_BLOCK = "no block";
  private static final long AMPLE_BYTES = 8 << 20;

  /**
   * RocksDB itself tells which block a get reads: all data blocks are overwritten, and its error
   * names the one that it met.
   */
  @Property(tries = 40)
  void aHintNamesTheBlockThatRocksDbReads(
      @ForAll RandomTree.Keys shape, @ForAll long seed, @ForAll boolean keepsCopies)
      throws Exception {
    try (RandomTree tree = openOnLinux(shape, seed)) {
      for (Map.Entry<String, TableProperties> file :
          tree.db.getPropertiesOfAllTables().entrySet()) {
        overwrite(Path.of(file.getKey()), 0, new byte[(int) file.getValue().getDataSize()]);
      }
      HintMemory memory = new HintMemory(AMPLE_BYTES);
      LiveTables tables = new LiveTables(tree.db, tree.db.getDefaultColumnFamily(), () -> 0);
      List<byte[]> present = tree.keys.subList(0, 600);
      List<byte[]> absent = Stream.generate(tree::newKey).limit(200).toList();
      try (HintMemory.Allocation otherStores = memory.new Allocation()) {
        otherStores.allocate(keepsCopies ? 0 : AMPLE_BYTES / 2, HintMemory.Need.REQUIRED);
        for (List<byte[]> keys : List.of(present, absent)) {
          List<SortedRun> runs = tables.runs();
          keys.forEach(key -> hint(key, runs, memory)); // loads the tables
          int right = 0;
          for (byte[] key : keys) {
            right += hint(key, runs, memory).equals(blockRead(tree, key)) ? 1 : 0;
          }
          assertThat(right).isGreaterThanOrEqualTo(keys.size() * 99 / 100);
        }
      }
      assertThat(present)
          .filteredOn(key -> blockRead(tree, key).equals(NO_BLOCK))
          .hasSizeLessThan(60);
      tables.clear();
      assertThat(memory.usedBytes()).isZero();
    }
  }

  @Property(tries = 25)
  void aDamagedOrDeletedFileHarmsNothing(@ForAll RandomTree.Keys shape, @ForAll long seed)
      throws Exception {
    Random random = new Random(seed);
    HintMemory memory = new HintMemory(random.nextBoolean() ? AMPLE_BYTES : 4 << 10);
    try (RandomTree tree = openOnLinux(shape, seed)) {
      Map<String, TableProperties> properties = tree.db.getPropertiesOfAllTables();
      for (int round = 0; round < 20; round++) {
        try (ReadHints hints = hints(tree, memory, 1_000)) {
          for (int batch = 0; batch < 16; batch++) {
            if (batch % 8 == 0) { // before the tables are loaded, and afterwards
              for (Path file : tree.files()) {
                TableProperties table = Objects.requireNonNull(properties.get(file.toString()));
                damage(file, table.getDataSize(), round, random);
              }
              hints.refresh();
            }
            hints.willRead(tree.keys.subList(batch * 16, batch * 16 + 16));
          }
          assertThat(memory.usedBytes()).isBetween(0L, AMPLE_BYTES);
        }
      }
    }
    assertThat(memory.usedBytes()).isZero();
  }

  @Property(tries = 5)
  void aReplacedFileIsNeitherOpenNorInMemory(@ForAll RandomTree.Keys shape, @ForAll long seed)
      throws Exception {
    HintMemory memory = new HintMemory(AMPLE_BYTES);
    try (RandomTree tree = openOnLinux(shape, seed);
        ReadHints hints = hints(tree, memory, 1_000)) {
      hints.willRead(tree.keys);
      assertThat(memory.usedBytes()).isPositive();

      tree.db.deleteRange(
          new byte[0], new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1});
      tree.db.compactRange();
      hints.closeIdleFiles();

      assertThat(memory.usedBytes()).isZero();
      assertThat(openFiles(tree.folder)).noneMatch(file -> file.contains("deleted"));
    }
  }

  @Property(tries = 5)
  void filesStayOpenOnlyWithinTheLimitAndWhileTheyAreRead(
      @ForAll RandomTree.Keys shape, @ForAll long seed) throws Exception {
    try (RandomTree tree = openOnLinux(shape, seed)) {
      int ofRocksDb = openFiles(tree.folder).size();
      for (int spare = 0; spare <= 1; spare++) {
        try (ReadHints hints = hints(tree, new HintMemory(AMPLE_BYTES), ofRocksDb + spare)) {
          for (int i = 0; i < 30; i++) { // loads all tables
            hints.willRead(tree.keys);
            hints.closeIdleFiles();
          }
          assertThat(openFiles(tree.folder)).hasSize(ofRocksDb + spare);
          hints.closeIdleFiles();
          assertThat(openFiles(tree.folder)).hasSize(ofRocksDb);
        }
      }
    }
  }

  private static RandomTree openOnLinux(RandomTree.Keys shape, long seed) throws Exception {
    Assume.that(System.getProperty("os.name").equals("Linux"));
    return new RandomTree(shape, seed);
  }

  private static String hint(byte[] key, List<SortedRun> runs, HintMemory memory) {
    TableReader reader = memory.borrowReader();
    List<BlockSearch.Block> found = new BlockSearch(runs, memory, reader).findAll(List.of(key));
    memory.giveBack(reader);
    if (found.isEmpty()) {
      return NO_BLOCK;
    }
    Extent block = found.getFirst().extent();
    long length = block.length() - BlockEntries.TRAILER_BYTES;
    return found.getFirst().table().path.getFileName() + " " + block.offset() + " " + length;
  }

  private static ReadHints hints(RandomTree tree, HintMemory memory, int maxOpenFiles) {
    return new ReadHints(tree.db, tree.db.getDefaultColumnFamily(), memory, () -> maxOpenFiles);
  }

  private static String blockRead(RandomTree tree, byte[] key) {
    try (ReadOptions uncached = new ReadOptions().setFillCache(false)) {
      tree.db.get(uncached, key);
      return NO_BLOCK;
    } catch (RocksDBException damaged) {
      Matcher block = DAMAGED_BLOCK.matcher(damaged.getMessage());
      assertThat(block.find()).as(damaged.getMessage()).isTrue();
      return block.group(1) + " " + block.group(2) + " " + block.group(3);
    }
  }

  /**
   * Changes a byte after the data blocks. The last rounds also cut files short, and delete them.
   */
  private static void damage(Path file, long dataBytes, int round, Random random)
      throws IOException {
    if (!Files.exists(file) || Files.size(file) <= dataBytes) {
      return;
    }
    long place = random.nextLong(dataBytes, Files.size(file));
    switch (round < 15 ? 0 : random.nextInt(4)) {
      case 1 -> Files.delete(file);
      case 2 -> {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
          open.setLength(place);
        }
      }
      default -> overwrite(file, place, new byte[] {(byte) random.nextInt()});
    }
  }

  private static void overwrite(Path file, long offset, byte[] bytes) throws IOException {
    try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
      open.seek(offset);
      open.write(bytes);
    }
  }

  private static String targetOf(Path descriptor) {
    try {
      return Files.readSymbolicLink(descriptor).toString();
    } catch (IOException closedMeanwhile) {
      return "";
    }
  }

  private static List<String> openFiles(Path folder) throws IOException {
    List<String> open = new ArrayList<>();
    try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
      for (Path descriptor : descriptors.toList()) {
        String target = targetOf(descriptor);
        if (target.startsWith(folder.toString()) && target.contains(".sst")) {
          open.add(target);
        }
      }
    }
    return open;
  }
}
