package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.UnknownFieldSet;
import io.cairn.replication.core.metadata.AssignId;
import io.cairn.replication.core.metadata.ChangeResult;
import io.cairn.replication.core.metadata.ChangeResult.Applied;
import io.cairn.replication.core.metadata.ChangeResult.Refusal;
import io.cairn.replication.core.metadata.ChangeResult.Refused;
import io.cairn.replication.core.metadata.ChangeSetting;
import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ClusterSetting;
import io.cairn.replication.core.metadata.FeatureLevel;
import io.cairn.replication.core.metadata.IsrBatch;
import io.cairn.replication.core.metadata.IsrChange;
import io.cairn.replication.core.metadata.LogEnd;
import io.cairn.replication.core.metadata.MetadataChange;
import io.cairn.replication.core.metadata.NodeChange;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.metadata.Release;
import io.cairn.replication.core.metadata.ReplicaChange;
import io.cairn.replication.core.metadata.ShardBatch;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.metadata.v1.ClusterMetadataMessage;
import io.cairn.replication.metadata.v1.MetadataChangeMessage;
import io.cairn.replication.metadata.v1.Node;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;

/** Everything that is written can be read again unchanged, and nothing else can be read. */
class MetadataCodecProperties {

  @Property(tries = 500)
  void changesAreReadAsTheyWere(@ForAll("changes") MetadataChange change) {
    byte[] bytes = MetadataCodec.encode(change);
    assertThat(MetadataCodec.decodeChange(bytes)).isEqualTo(change);
    assertThat(MetadataCodec.encode(MetadataCodec.decodeChange(bytes))).isEqualTo(bytes);
  }

  @Property(tries = 300)
  void metadataAndResultsAreReadAsTheyWere(
      @ForAll("histories") List<MetadataChange> history, @ForAll Refusal refusal) {
    ClusterMetadata metadata = ClusterMetadata.empty();
    for (MetadataChange change : history) {
      ChangeResult result = metadata.apply(change);
      assertThat(MetadataCodec.decodeResult(MetadataCodec.encode(result))).isEqualTo(result);
      if (result instanceof Applied applied) {
        metadata = applied.metadata();
      }
    }
    byte[] bytes = MetadataCodec.encode(metadata);
    assertThat(MetadataCodec.decodeMetadata(bytes)).isEqualTo(metadata);
    assertThat(MetadataCodec.encode(MetadataCodec.decodeMetadata(bytes))).isEqualTo(bytes);
    Refused refused = new Refused(refusal, "no: " + refusal);
    assertThat(MetadataCodec.decodeResult(MetadataCodec.encode(refused))).isEqualTo(refused);
  }

  @Property(tries = 500)
  void otherBytesAreRefusedOrReadNeverAnythingElse(
      @ForAll("changes") MetadataChange change, @ForAll int place, @ForAll byte other) {
    byte[] bytes = MetadataCodec.encode(change);
    bytes[Math.floorMod(place, bytes.length)] = other;
    try {
      MetadataCodec.decodeChange(bytes);
    } catch (MetadataFormatException e) {
      assertThat(e).hasMessageContaining("metadata");
    }
  }

  @Example
  void anotherFormatVersionIsRefusedWithWhatToDo() {
    byte[] newer =
        MetadataChangeMessage.newBuilder()
            .setFormat(MetadataCodec.FORMAT + 1)
            .build()
            .toByteArray();
    assertThatThrownBy(() -> MetadataCodec.decodeChange(newer))
        .isInstanceOf(MetadataFormatException.class)
        .hasMessageContaining("format version 2")
        .hasMessageContaining("upgrade this node");
  }

  @Example
  void whatIsNotKnownIsRefusedWhereverItIs() {
    UnknownFieldSet unknown =
        UnknownFieldSet.newBuilder()
            .addField(77, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    byte[] change =
        MetadataChangeMessage.newBuilder()
            .setFormat(MetadataCodec.FORMAT)
            .setUnknownFields(unknown)
            .build()
            .toByteArray();
    assertThatThrownBy(() -> MetadataCodec.decodeChange(change))
        .isInstanceOf(MetadataFormatException.class)
        .hasMessageContaining("[77]");

    ClusterMetadataMessage.Builder metadata =
        ClusterMetadataMessage.newBuilder().setFormat(MetadataCodec.FORMAT);
    metadata.getMetadataBuilder().addNodes(Node.newBuilder().setUnknownFields(unknown));
    assertThatThrownBy(() -> MetadataCodec.decodeMetadata(metadata.build().toByteArray()))
        .isInstanceOf(MetadataFormatException.class)
        .hasMessageContaining("[77]");

    byte[] none =
        MetadataChangeMessage.newBuilder().setFormat(MetadataCodec.FORMAT).build().toByteArray();
    assertThatThrownBy(() -> MetadataCodec.decodeChange(none))
        .isInstanceOf(MetadataFormatException.class);
    assertThatThrownBy(() -> MetadataCodec.decodeResult(none))
        .isInstanceOf(MetadataFormatException.class);
    assertThatThrownBy(() -> MetadataCodec.decodeChange(new byte[] {1, 2, 3}))
        .isInstanceOf(MetadataFormatException.class)
        .hasMessageContaining("not metadata");
  }

  @Example
  void metadataThatContradictsItselfIsRefused() {
    ClusterMetadataMessage.Builder message =
        ClusterMetadataMessage.newBuilder().setFormat(MetadataCodec.FORMAT);
    message.getMetadataBuilder().addShardsBuilder().addReplicas(1);
    assertThatThrownBy(() -> MetadataCodec.decodeMetadata(message.build().toByteArray()))
        .isInstanceOf(MetadataFormatException.class)
        .hasMessageContaining("contradicts itself");
  }

  /**
   * Returns sequences of changes that start with a cluster's setup. The rules accept most of the
   * changes.
   */
  @Provide
  Arbitrary<List<MetadataChange>> histories() {
    List<MetadataChange> beginning =
        List.of(
            new NodeChange.Register(
                new ProcessId(1, new UUID(1, 1), 1), List.of("a:1", "a:2"), 0, release(1, 2)),
            new NodeChange.Register(
                new ProcessId(2, new UUID(2, -2), 1), List.of("b:1"), 1, release(1, 1)),
            new NodeChange.Register(
                new ProcessId(3, new UUID(-3, 3), 1), List.of(), 2, release(1, 2)),
            new NodeChange.Register(
                new ProcessId(4, new UUID(4, 4), 1), List.of(), 3, release(2, 3)),
            new NodeChange.Remove(4),
            new NodeChange.Ready(new ProcessId(1, new UUID(1, 1), 1), List.of()),
            new NodeChange.Ready(new ProcessId(2, new UUID(2, -2), 1), List.of()),
            new ReplicaChange.CreateShard(0, List.of(1, 2), 0),
            new ReplicaChange.CreateShard(1, Key.of(new byte[] {'m'}), List.of(2, 1), 4),
            new ReplicaChange.CreateShards(
                List.of(
                    new ReplicaChange.CreateShard(0, List.of(1, 2), 0),
                    new ReplicaChange.CreateShard(1, Key.of(new byte[] {'m'}), List.of(2, 1), 4))),
            new ReplicaChange.AddReplica(0, 3, 1),
            new NodeChange.Failed(
                new ProcessId(1, new UUID(1, 1), 1), List.of(new LogEnd(0, 2, 1, 90))),
            new IsrChange.ForceLeader(1, 5, 1),
            new ChangeSetting(ClusterSetting.MIN_INSYNC_REPLICAS, 2),
            new ChangeSetting(ClusterSetting.READ_LEASE, 500),
            new ChangeSetting(ClusterSetting.READ_LEASE, 100),
            new NodeChange.Register(
                new ProcessId(2, new UUID(2, -2), 2), List.of("b:1"), 99, release(1, 2)),
            new FeatureLevel.Raise(2, true),
            new AssignId("a".repeat(32)));
    return Arbitraries.integers()
        .between(0, beginning.size())
        .flatMap(length ->
            changes()
                .list()
                .ofMaxSize(5)
                .map(more -> {
                  List<MetadataChange> all = new ArrayList<>(beginning.subList(0, length));
                  all.addAll(more);
                  return all;
                }));
  }

  private static Release release(int oldestLevel, int newestLevel) {
    return new Release("1." + newestLevel, oldestLevel, newestLevel);
  }

  @Provide
  Arbitrary<MetadataChange> changes() {
    Arbitrary<Integer> ints = Arbitraries.integers();
    Arbitrary<Long> longs = Arbitraries.longs();
    Arbitrary<UUID> ids = Combinators.combine(longs, longs).as(UUID::new);
    Arbitrary<List<String>> texts = Arbitraries.strings().list().ofMaxSize(3);
    Arbitrary<List<LogEnd>> ends =
        Combinators.combine(ints, ints, longs, longs).as(LogEnd::new).list().ofMaxSize(3);
    Arbitrary<ProcessId> processes = Combinators.combine(ints, ids, longs).as(ProcessId::new);
    Arbitrary<List<ProcessId>> isr = processes.list().ofMaxSize(3);
    Arbitrary<Integer> levels = Arbitraries.integers().between(1, 3);
    Arbitrary<Release> releases =
        Combinators.combine(Arbitraries.strings(), levels, levels)
            .as((version, one, other) -> new Release(version, one, one + other));
    List<Arbitrary<? extends MetadataChange>> kinds =
        Arrays.asList(
            Combinators.combine(processes, texts, longs, releases).as(NodeChange.Register::new),
            Combinators.combine(processes, ends).as(NodeChange.Ready::new),
            Combinators.combine(processes, ends).as(NodeChange.Failed::new),
            ints.map(NodeChange.Remove::new),
            Combinators.combine(ints, ints, longs, longs, isr).as(IsrChange.AlterIsr::new),
            Combinators.combine(ints, ints, longs, longs, isr)
                .as(IsrChange.AlterIsr::new)
                .list()
                .ofMaxSize(3)
                .flatMap(changes ->
                    Combinators.combine(ints, longs, ends)
                        .as(IsrChange.Elect::new)
                        .list()
                        .ofMaxSize(3)
                        .map(elections -> new IsrBatch(changes, elections))),
            Combinators.combine(ints, longs, ints).as(IsrChange.Transfer::new),
            Arbitraries.<ShardBatch.Part>oneOf(
                    Combinators.combine(ints, longs, ints).as(IsrChange.Transfer::new),
                    Combinators.combine(ints, ints, ints).as(ReplicaChange.AddReplica::new))
                .list()
                .ofMaxSize(3)
                .map(ShardBatch::new),
            Combinators.combine(ints, longs, ints).as(IsrChange.ForceLeader::new),
            Combinators.combine(ints, ints.list().ofMaxSize(3), longs)
                .as(ReplicaChange.CreateShard::new),
            Combinators.combine(ints, ints, ints).as(ReplicaChange.AddReplica::new),
            ints.map(ReplicaChange.CancelAdd::new),
            Combinators.combine(ints, ints).as(ReplicaChange.RemoveReplica::new),
            Combinators.combine(Arbitraries.of(ClusterSetting.class), ints).as(ChangeSetting::new),
            Combinators.combine(ints, Arbitraries.of(true, false)).as(FeatureLevel.Raise::new));
    return Arbitraries.of(kinds).flatMap(kind -> kind.map(change -> change));
  }
}
