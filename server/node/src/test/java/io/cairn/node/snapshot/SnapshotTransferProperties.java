package io.cairn.node.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.files.DurableFiles;
import io.cairn.peer.v1.SnapshotChunk;
import io.cairn.peer.v1.SnapshotEnd;
import io.cairn.peer.v1.SnapshotHeader;
import io.cairn.peer.v1.SnapshotPart;
import io.cairn.replication.core.TestFolders;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.jspecify.annotations.Nullable;

/** Copies that break off any number of times. Tests both sides without a network. */
class SnapshotTransferProperties {
  static final int CHUNK_BYTES = 256 << 10;

  @Property(tries = 60)
  void aCopyThatBreaksOffGoesOnUntilItIsWhole(
      @ForAll @Size(min = 1, max = 5) List<@IntRange(max = 3 * CHUNK_BYTES) Integer> sizes,
      @ForAll long seed)
      throws IOException {
    Path root = Files.createTempDirectory("cairn-snapshot");
    try {
      Random random = new Random(seed);
      Path source = root.resolve("source");
      List<String> files = write(source, sizes, random);
      int sent = 0;
      try (ReceivedSnapshot snapshot = new ReceivedSnapshot(root.resolve("received"), store -> 0)) {
        boolean whole = false;
        while (!whole) {
          List<SnapshotPart> parts = parts(source, files, snapshot);
          int arrive = random.nextInt(parts.size() + 1);
          whole = arrive == parts.size();
          sent += arrive;
          receive(snapshot, parts.subList(0, arrive));
        }
      }
      assertThat(contents(root.resolve("received/store")))
          .containsExactlyEntriesOf(contents(source));
      assertThat(root.resolve("received/complete")).exists();
      assertThat(sent).isPositive();
    } finally {
      DurableFiles.delete(root);
    }
  }

  @Property(tries = 10)
  void anotherCopyBeginsAnew(@ForAll long seed) throws IOException {
    Path root = Files.createTempDirectory("cairn-snapshot");
    try {
      Random random = new Random(seed);
      List<String> first = write(root.resolve("first"), List.of(5, 7), random);
      List<String> second = write(root.resolve("second"), List.of(3), random);
      try (ReceivedSnapshot snapshot = new ReceivedSnapshot(root.resolve("received"), store -> 0)) {
        List<SnapshotPart> parts = parts(root.resolve("first"), first, snapshot);
        receive(snapshot, parts.subList(0, 3));
        receive(snapshot, parts("another", root.resolve("second"), second, null));
      }
      assertThat(contents(root.resolve("received/store")))
          .containsExactlyEntriesOf(contents(root.resolve("second")));
    } finally {
      DurableFiles.delete(root);
    }
  }

  /** The receiver restarts after each copy, and gets a header after each file that is compared. */
  @Property(tries = 10)
  void copiesThatAreEachGivenUpAddUpToAWholeOne(@ForAll long seed) throws IOException {
    Path root = Files.createTempDirectory("cairn-snapshot");
    try {
      Random random = new Random(seed);
      Path source = root.resolve("source");
      List<String> files = write(source, List.of(9, 3 * CHUNK_BYTES, 0, CHUNK_BYTES + 1), random);
      FileMatcher matcher = new FileMatcher();
      boolean whole = false;
      for (int copy = 0; !whole; copy++) {
        try (ReceivedSnapshot snapshot =
            new ReceivedSnapshot(root.resolve("received"), store -> 0)) {
          assertThat(copy).as("copies begun").isLessThan(6);
          write(source, List.of(9), random); // the same name and size, with other bytes
          Files.deleteIfExists(source.resolve("only-" + (copy - 1)));
          Files.write(source.resolve("only-" + copy), new byte[1]);
          List<String> now = new ArrayList<>(files);
          now.add(0, "only-" + copy);
          String id = "copy " + copy;
          Map<String, Long> reused =
              matcher.reusable(
                  source,
                  now,
                  snapshot.receivedFiles(),
                  possible -> receive(snapshot, List.of(header(id, possible))));
          List<SnapshotPart> parts =
              parts(id, source, now, new SnapshotChunks(source, now, reused, 0));
          parts.set(0, header(id, reused.keySet()));
          int arrive = 0;
          for (long bytes = 0; bytes < CHUNK_BYTES && arrive < parts.size(); arrive++) {
            bytes += parts.get(arrive).getChunk().getData().size();
          }
          whole = arrive == parts.size();
          receive(snapshot, parts.subList(0, arrive));
        }
      }
      assertThat(contents(root.resolve("received/store")))
          .containsExactlyEntriesOf(contents(source));
    } finally {
      DurableFiles.delete(root);
    }
  }

  private static SnapshotPart header(String id, Set<String> reused) {
    return SnapshotPart.newBuilder()
        .setHeader(SnapshotHeader.newBuilder().setSnapshotId(id).addAllReusedFiles(reused))
        .build();
  }

  @Property(tries = 5)
  void aPlaceThatIsNotThereIsNone(@ForAll long seed) throws IOException {
    Path root = Files.createTempDirectory("cairn-snapshot");
    try {
      List<String> files = write(root.resolve("source"), List.of(10), new Random(seed));
      Path source = root.resolve("source");
      assertThat(SnapshotChunks.restOrNull(source, files, Map.of(), "unknown", 0)).isNull();
      assertThat(SnapshotChunks.restOrNull(source, files, Map.of(), files.getFirst(), 11)).isNull();
      assertThat(SnapshotChunks.restOrNull(source, files, Map.of(), files.getFirst(), -1)).isNull();
    } finally {
      DurableFiles.delete(root);
    }
  }

  private static void receive(ReceivedSnapshot snapshot, List<SnapshotPart> parts)
      throws IOException {
    for (SnapshotPart part : parts) {
      snapshot.write(part);
    }
  }

  /** The parts that the source sends to a receiver with this incomplete copy. */
  private static List<SnapshotPart> parts(
      Path source, List<String> files, ReceivedSnapshot snapshot) throws IOException {
    String file = snapshot.fileOrNull();
    SnapshotChunks rest =
        file == null
            ? null
            : Objects.requireNonNull(
                SnapshotChunks.restOrNull(source, files, Map.of(), file, snapshot.fileOffset()));
    return parts("the copy", source, files, rest);
  }

  private static List<SnapshotPart> parts(
      String id, Path source, List<String> files, @Nullable SnapshotChunks rest)
      throws IOException {
    List<SnapshotPart> parts = new ArrayList<>();
    parts.add(header(id, Set.of()));
    try (SnapshotChunks chunks =
        rest == null ? new SnapshotChunks(source, files, Map.of(), 0) : rest) {
      SnapshotChunk chunk = chunks.nextOrNull();
      while (chunk != null) {
        parts.add(SnapshotPart.newBuilder().setChunk(chunk).build());
        chunk = chunks.nextOrNull();
      }
    }
    parts.add(
        SnapshotPart.newBuilder().setEnd(SnapshotEnd.newBuilder().setFiles(files.size())).build());
    return parts;
  }

  private static List<String> write(Path directory, List<Integer> sizes, Random random)
      throws IOException {
    List<String> files = new ArrayList<>();
    for (int i = 0; i < sizes.size(); i++) {
      String name = i % 2 == 0 ? "file-" + i : "below/file-" + i;
      byte[] bytes = new byte[sizes.get(i)];
      random.nextBytes(bytes);
      Files.createDirectories(directory.resolve(name).resolveSibling(""));
      Files.write(directory.resolve(name), bytes);
      files.add(name);
    }
    return files;
  }

  private static Map<Path, String> contents(Path directory) throws IOException {
    Map<Path, String> contents = new HashMap<>();
    for (Path file : TestFolders.files(directory, ".*")) {
      contents.put(directory.relativize(file), HexFormat.of().formatHex(Files.readAllBytes(file)));
    }
    return contents;
  }
}
