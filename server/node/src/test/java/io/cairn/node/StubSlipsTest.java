package io.cairn.node;

import static io.cairn.node.TestNodes.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import com.google.protobuf.UnknownFieldSet;
import io.cairn.api.Failure;
import io.cairn.api.FailureStatus;
import io.cairn.api.Forwarding;
import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.KeyRange;
import io.cairn.client.Txn;
import io.cairn.v1.ChangeFeedGrpc;
import io.cairn.v1.ClearRequest;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PipelineAnswer;
import io.cairn.v1.PipelineOperation;
import io.cairn.v1.PipelineRequest;
import io.cairn.v1.PipelineResponse;
import io.cairn.v1.WatchRequest;
import io.cairn.v1.WriteOutcome;
import io.grpc.ClientInterceptor;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.MetadataUtils;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An empty or unknown field of a request never deletes or overwrites data. */
class StubSlipsTest extends ClassNodeTest {
  private static final UnknownFieldSet UNKNOWN =
      UnknownFieldSet.newBuilder().mergeVarintField(99, 1).build();
  private static final String ID = " write_id { client_id: 1 attempt: 1 sequence: ";

  @BeforeAll
  void start(@TempDir Path directory) {
    use(TestNodes.start(directory, Map.of("split-keys", "m")));
  }

  @BeforeEach
  void fill() {
    List.of("\0", "a", "z").forEach(key -> kv.put(TestNodes.put(key, "kept")));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "clear { }",
        "clear { range { prefix: '' } }",
        "clear { range { start: '' end: '' } partial: true }",
        "txn { writes { clear { prefix: 'b' } } writes { clear { prefix: '' } } }"
      })
  void aClearWithoutBoundsIsRefused(String text) throws Exception {
    PipelineOperation operation = operation(text);
    FailureStatus single =
        TestNodes.failureOf(() -> {
          var _ = operation.hasTxn() ? kv.txn(operation.getTxn()) : kv.clear(operation.getClear());
        });
    for (FailureStatus failure :
        List.of(single, FailureStatus.read(send(operation).getFailure()))) {
      assertThat(failure.failure()).isEqualTo(Failure.INVALID_RANGE);
      assertThat(failure.writeOutcome()).isEqualTo(WriteOutcome.WRITE_OUTCOME_NOT_APPLIED);
      assertThat(failure.message()).contains("a single zero byte");
    }
    assertKept();
  }

  @Test
  void aStubThatRoutesIsRefusedToo() {
    ClientInterceptor routes = MetadataUtils.newAttachHeadersInterceptor(Forwarding.headers(false));
    ClearRequest empty = ClearRequest.getDefaultInstance();
    assertThat(TestNodes.failureOf(() -> kv.withInterceptors(routes).clear(empty)).failure())
        .isEqualTo(Failure.INVALID_RANGE);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"clear { range { start: '\\0' } }", "txn { writes { clear { start: '\\0' } } }"})
  void aStubClearsAllKeysOnPurpose(String text) throws Exception {
    assertThat(send(operation(text)).hasFailure()).isFalse();
    assertCleared();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theJavaClientClearsAllKeysOnlyOnPurpose(boolean onlyEndpoints) {
    try (CairnClient client = TestNodes.clientOf(node).onlyEndpoints(onlyEndpoints).build()) {
      byte[] empty = new byte[0];
      for (KeyRange slip : List.of(KeyRange.prefix(empty), KeyRange.between(empty, empty))) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> client.clear(slip, ConsistencyLevel.STRONG))
            .withMessageContaining("KeyRange.all()");
        assertThatIllegalArgumentException().isThrownBy(() -> new Txn().clear(slip));
        assertThatIllegalArgumentException()
            .isThrownBy(() ->
                client.transact(transaction -> {
                  transaction.clear(slip);
                  return true;
                }));
      }
      assertKept();
      client.clear();
      assertCleared();
      fill();
      client.txn(new Txn().clear(KeyRange.all()));
      assertCleared();
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "put { key: 'a' condition { present: true }" + ID + "1 } }",
        "delete { key: 'a' condition { value: 'kept' }" + ID + "2 } }",
        "increment { key: 'n'" + ID + "3 } }",
        "set_expiry { key: 'a' ttl_millis: 1 condition { present: true }" + ID + "4 } }",
        "clear { range { prefix: 'a' } }",
        "txn { checks { key: 'q' condition { absent: true } } unchanged { prefix: 'u' }"
            + " read { start: 'u' end: 'v' } unchanged_since_shards { }"
            + " writes { clear { prefix: 'z' } } writes { put { key: 'a' } }"
            + " writes { increment { key: 'n' } } writes { delete: 'd' }"
            + ID
            + "5 } }"
      })
  void aWriteWithAnUnknownFieldAnywhereIsRefused(String text) throws Exception {
    List<Message> variants = withUnknownField(operation(text));
    for (Message variant : variants.subList(1, variants.size())) {
      PipelineAnswer answer = send((PipelineOperation) variant);
      assertThat(answer.getFailure().getMessage()).as("%s", variant).contains("field 99");
    }
    assertKept();
  }

  @Test
  void aSingleCallRefusesItToo() {
    FailureStatus failure =
        TestNodes.failureOf(
            () -> kv.put(TestNodes.put("a", "").toBuilder().setUnknownFields(UNKNOWN).build()));
    assertThat(failure.failure()).isEqualTo(Failure.INVALID_OPERATION);
    assertKept();
  }

  @Test
  void aReadIgnoresUnknownFields() throws Exception {
    for (Message variant : withUnknownField(operation("get { key: 'a' seen { } }"))) {
      PipelineOperation operation = (PipelineOperation) variant;
      assertThat(send(operation).getGet().getValue().getData()).isEqualTo(bytes("kept"));
      assertThat(kv.get(operation.getGet()).getValue().getData()).isEqualTo(bytes("kept"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 99})
  void aWatchForAnUnknownTypeIsRefused(int type) {
    WatchRequest watch = WatchRequest.newBuilder().addOnlyValue(type).build();
    FailureStatus failure =
        TestNodes.failureOf(() -> ChangeFeedGrpc.newBlockingStub(channel).watch(watch).next());
    assertThat(failure.failure()).isEqualTo(Failure.INVALID_RANGE);
  }

  /** Returns a copy for the message itself, and one for each message within it. */
  private static List<Message> withUnknownField(Message message) {
    List<Message> variants = new ArrayList<>();
    variants.add(message.toBuilder().setUnknownFields(UNKNOWN).build());
    for (FieldDescriptor field : message.getAllFields().keySet()) {
      if (message.getField(field) instanceof Message inner) {
        withUnknownField(inner)
            .forEach(it -> variants.add(message.toBuilder().setField(field, it).build()));
      }
      for (int i = 0; field.isRepeated() && i < message.getRepeatedFieldCount(field); i++) {
        for (Message it : withUnknownField((Message) message.getRepeatedField(field, i))) {
          variants.add(message.toBuilder().setRepeatedField(field, i, it).build());
        }
      }
    }
    return variants;
  }

  private static PipelineOperation operation(String text) throws TextFormat.ParseException {
    return TextFormat.parse("id: 1 " + text, PipelineOperation.class);
  }

  private PipelineAnswer send(PipelineOperation operation) throws Exception {
    BlockingClientCall<PipelineRequest, PipelineResponse> stream =
        KvGrpc.newBlockingV2Stub(channel).pipeline();
    stream.write(PipelineRequest.newBuilder().addOperations(operation).build());
    stream.halfClose();
    stream.read(); // the limits
    return stream.read().getAnswers(0);
  }

  private void assertKept() {
    List.of("\0", "a", "z").forEach(key -> assertThat(TestNodes.get(kv, key)).isEqualTo("kept"));
  }

  private void assertCleared() {
    List.of("\0", "a", "z")
        .forEach(key -> assertThat(TestNodes.get(kv, key)).isEqualTo("(absent)"));
  }
}
