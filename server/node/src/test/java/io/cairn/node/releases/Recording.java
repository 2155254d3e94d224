package io.cairn.node.releases;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;

/**
 * Data directories that a release has written ({@code .ci/record-release}), unpacked. A recording
 * never changes: if a test fails with one, users' data would fail too.
 */
public record Recording(Path folder) {
  /** Also valid in the modules beside this one. */
  private static final Path RELEASES = Path.of("../node/src/test/resources/releases");

  private static final byte[] ZEROS = new byte[64 << 10];
  private static final Pattern ROW =
      Pattern.compile(
          "\\{\"key\":\"(.*?)\",\"value\":\"(.*?)\",\"version\":(\\d+),.*\"modified\":\"(.*?)\".*");

  /** The stored state of a key. */
  public record Row(String value, long version, Instant modified) {}

  /** The releases that have a recording of this name. */
  public static List<String> releasesWith(String name) throws IOException {
    try (Stream<Path> releases = Files.list(RELEASES)) {
      return releases
          .filter(release -> Files.exists(release.resolve(name + ".zip")))
          .map(release -> release.toFile().getName())
          .sorted()
          .toList();
    }
  }

  public static Recording unpack(String release, String name, Path folder) throws IOException {
    Path file = RELEASES.resolve(release).resolve(name + ".zip");
    Files.createDirectories(folder);
    try (ZipInputStream zip = new ZipInputStream(Files.newInputStream(file))) {
      for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
        if (entry.isDirectory()) {
          Files.createDirectories(folder.resolve(entry.getName()));
        } else {
          writeSparse(zip, folder.resolve(entry.getName()));
        }
      }
    }
    return new Recording(folder);
  }

  /** Segments are mostly zeros, which need not be written. */
  private static void writeSparse(InputStream in, Path path) throws IOException {
    try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "rw")) {
      byte[] block = new byte[ZEROS.length];
      long position = 0;
      for (int n; (n = in.readNBytes(block, 0, block.length)) > 0; position += n) {
        if (!Arrays.equals(block, 0, n, ZEROS, 0, n)) {
          file.seek(position);
          file.write(block, 0, n);
        }
      }
      file.setLength(position);
    }
  }

  public Path node(int nodeId) {
    return folder.resolve("node-" + nodeId);
  }

  /** The keys that the release has served last. */
  public Map<String, Row> expected() throws IOException {
    Map<String, Row> rows = new TreeMap<>();
    for (String line : Files.readAllLines(folder.resolve("expected"))) {
      Matcher row = ROW.matcher(line);
      assertThat(row.matches()).as(line).isTrue();
      rows.put(
          row.group(1),
          new Row(row.group(2), Long.parseLong(row.group(3)), Instant.parse(row.group(4))));
    }
    assertThat(rows).hasSizeGreaterThan(100);
    return rows;
  }

  /** Checks that the client finds exactly the expected keys, and that their versions grow. */
  public void assertWhole(CairnClient client) throws IOException {
    Map<String, Row> expected = expected();
    assertThat(rows(client)).isEqualTo(expected);
    Map.Entry<String, Row> newest =
        Collections.max(
            expected.entrySet(), Comparator.comparingLong(row -> row.getValue().version()));
    assertThat(client.put(newest.getKey().getBytes(UTF_8), new byte[] {1}))
        .isGreaterThan(newest.getValue().version());
  }

  public static Map<String, Row> rows(CairnClient client) {
    Map<String, Row> rows = new TreeMap<>();
    try (CloseableIterator<KeyValue> all = client.scan(ScanOptions.all())) {
      all.forEachRemaining(entry ->
          rows.put(
              new String(entry.key(), UTF_8),
              new Row(
                  entry.value().text(),
                  entry.value().version(),
                  Instant.ofEpochMilli(entry.value().modifiedMillis()))));
    }
    return rows;
  }

  public static CairnClient client(CairnNode node) {
    return TestNodes.clientOf(node).deadline(Duration.ofSeconds(60)).build();
  }
}
