package io.cairn.backup.year;

import com.google.common.base.Joiner;
import com.google.protobuf.ByteString;
import io.cairn.backup.files.FakeBucket;
import io.cairn.backup.files.Target;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A directory or a bucket, whose files the test reads and damages behind the product's back. */
final class Shelf implements AutoCloseable {

  enum State {
    WELL,
    FULL,
    REFUSES_DELETES,
    READ_ONLY,
    UNREACHABLE
  }

  private final Path folder;
  private final @Nullable FakeBucket bucket;
  private State state = State.WELL;
  private long capacityBytes;

  final Target target;

  /**
   * @param bucket null to use the folder
   */
  Shelf(Path folder, @Nullable FakeBucket bucket) throws IOException {
    this.folder = Files.createDirectories(folder);
    this.bucket = bucket;
    target =
        Target.open(bucket == null ? folder.toString() : bucket.address(), FakeBucket.CREDENTIALS);
  }

  State state() {
    return state;
  }

  /**
   * @param freeBytes counts only if the shelf is to be full
   */
  void become(State next, int freeBytes) throws IOException {
    state = next;
    capacityBytes = usedBytes() + freeBytes;
  }

  boolean takesFiles() {
    return state == State.WELL || state == State.REFUSES_DELETES;
  }

  boolean hasSpace(int bytes) throws IOException {
    return state != State.FULL || usedBytes() + bytes <= capacityBytes;
  }

  private long usedBytes() throws IOException {
    return files().values().stream().mapToLong(ByteString::size).sum();
  }

  SortedMap<String, ByteString> files() throws IOException {
    SortedMap<String, ByteString> files = new TreeMap<>();
    if (bucket != null) {
      bucket.objects().forEach((name, content) -> files.put(name, ByteString.copyFrom(content)));
      return files;
    }
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        files.put(
            Joiner.on('/').join(folder.relativize(file)),
            ByteString.copyFrom(Files.readAllBytes(file)));
      }
    }
    return files;
  }

  void overwrite(String name, byte[] content) throws IOException {
    if (bucket == null) {
      Files.write(folder.resolve(name), content);
    } else {
      bucket.objects().put(name, content);
    }
  }

  @Override
  public void close() {
    target.close();
    if (bucket != null) {
      bucket.close();
    }
  }
}
