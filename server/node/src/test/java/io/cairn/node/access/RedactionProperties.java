package io.cairn.node.access;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.cairn.client.internal.ShardMap;
import io.cairn.v1.DescribeResponse;
import io.cairn.v1.KeyRange;
import io.cairn.v1.ShardDescription;
import java.util.List;
import java.util.Map;
import java.util.Set;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** The shard boundaries that a user gets, as the Java client reads them. */
class RedactionProperties {
  private static final ByteString SECRET = ByteString.copyFromUtf8("secret");

  @Property(tries = 2_000)
  void readableKeysKeepTheirShardsAndNoOtherBoundaryShows(
      @ForAll("prefixes") Set<ByteString> prefixes,
      @ForAll("keys") Set<ByteString> boundaries,
      @ForAll("keys") Set<ByteString> keys) {
    User user = User.of("user", List.of(new Role(List.copyOf(prefixes), List.of(), Set.of())));
    DescribeResponse.Builder cluster = DescribeResponse.newBuilder();
    cluster.addShardsBuilder();
    for (ByteString start : boundaries) {
      int number = cluster.getShardsCount();
      cluster.addShardsBuilder().setShard(number).setStart(start).setSplitAt(start.concat(SECRET));
    }

    DescribeResponse shown = Redaction.of(cluster.build(), user);

    ShardMap real = new ShardMap(cluster.build(), Map.of(), null);
    ShardMap redacted = new ShardMap(shown, Map.of(), null);
    for (ByteString prefix : prefixes) {
      for (ByteString rest : keys) {
        byte[] key = prefix.concat(rest).toByteArray();
        assertThat(redacted.shardOf(key)).isEqualTo(real.shardOf(key));
      }
    }
    for (KeyRange range : user.read().ranges()) {
      byte[] start = range.getStart().toByteArray();
      byte[] end = range.getEnd().toByteArray();
      assertThat(redacted.shardsOf(start, end)).isEqualTo(real.shardsOf(start, end));
    }
    for (ShardDescription shard : shown.getShardsList()) {
      assertThat(List.of(shard.getStart(), shard.getSplitAt()))
          .allMatch(key -> user.read().has(key) || !key.endsWith(SECRET));
    }
  }

  /** Few, extreme bytes make gaps that are narrow, or have hardly any keys. */
  private static Arbitrary<ByteString> shortKey() {
    return Arbitraries.of((byte) 0, (byte) 1, (byte) '(', (byte) ')', (byte) 0xff)
        .array(byte[].class)
        .ofMinSize(1)
        .ofMaxSize(3)
        .map(ByteString::copyFrom);
  }

  @Provide
  Arbitrary<Set<ByteString>> prefixes() {
    return shortKey().set().ofMaxSize(4);
  }

  @Provide
  Arbitrary<Set<ByteString>> keys() {
    return Arbitraries.oneOf(shortKey(), shortKey().map(key -> key.concat(SECRET)))
        .set()
        .ofMaxSize(12);
  }
}
