package io.cairn.storage.hint;

import static io.cairn.storage.hint.NoHintException.require;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The places of the index and the filter of a table file, from its footer, metaindex and
 * properties. If one of them is partitioned, its place is that of the list of its partitions.
 *
 * @param filter null if the file has none
 * @param suffixBytes follow each key of the index. They are a sequence number, which an index needs
 *     if the versions of one key fill several blocks.
 */
record TableLayout(
    Extent index,
    boolean isIndexPartitioned,
    @Nullable Extent filter,
    boolean isFilterPartitioned,
    int suffixBytes,
    KeyHeads heads) {

  private static final int FOOTER_BYTES = 53;

  // The positions in the footer
  private static final int METAINDEX_SIZE = 13;
  private static final int FORMAT_VERSION = 41;
  private static final int MAGIC = 45;

  private static final long BLOCK_BASED_TABLE = 0x88e241b785f4cff7L;

  private static final String BLOOM = "filter.rocksdb.BuiltinBloomFilter";

  static TableLayout read(TableReader reader, long fileBytes, KeyHeads heads) {
    long footerOffset = fileBytes - FOOTER_BYTES;
    ByteBuffer footer =
        BlockEntries.littleEndian(reader.readAll(new Extent(footerOffset, FOOTER_BYTES)));
    int version = footer.getInt(FORMAT_VERSION);
    require(
        footer.getLong(MAGIC) == BLOCK_BASED_TABLE && (version == 6 || version == 7),
        "its format is unknown");

    long metaindexBytes = footer.getInt(METAINDEX_SIZE) + (long) BlockEntries.TRAILER_BYTES;
    Map<String, Extent> blocks = new HashMap<>();
    BlockEntries metaindex =
        reader.entries(new Extent(footerOffset - metaindexBytes, metaindexBytes));
    while (metaindex.nextNamed()) {
      blocks.put(metaindex.name(), metaindex.namedBlock());
    }
    Extent index = blocks.get("rocksdb.index");
    Extent properties = blocks.get("rocksdb.properties");
    if (index == null || properties == null) {
      throw new NoHintException("it has no index");
    }

    boolean isPartitioned = false;
    int suffixBytes = Long.BYTES;
    for (BlockEntries property = reader.entries(properties); property.nextNamed(); ) {
      switch (property.name()) {
        case "rocksdb.index.partitions" -> isPartitioned = true;
        case "rocksdb.index.key.is.user.key" ->
            suffixBytes = property.number() == 0 ? Long.BYTES : 0;
        default -> {}
      }
    }
    Extent partitions = blocks.get("partitioned" + BLOOM);
    Extent filter = blocks.getOrDefault("full" + BLOOM, partitions);
    return new TableLayout(index, isPartitioned, filter, partitions != null, suffixBytes, heads);
  }
}
