package io.cairn.reliability.load;

import com.google.protobuf.ByteString;
import io.cairn.reliability.bed.Member;
import io.cairn.reliability.load.Recorder.Told;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.simulator.history.Action;
import io.cairn.replication.simulator.history.Answer;
import io.cairn.rig.Waits;
import io.cairn.v1.GetRequest;
import io.cairn.v1.GetResponse;
import io.cairn.v1.KvGrpc;
import io.cairn.v1.PutRequest;
import io.cairn.v1.PutResponse;
import io.cairn.v1.ResponseHeader;
import io.grpc.StatusRuntimeException;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;

/**
 * A client that calls only one node, at the level EVENTUAL, and must see its own writes there. It
 * records which node answered, and in which epoch.
 */
final class SingleNodeUser {
  private static final int KEYS = 8;

  private final Registers registers;
  private final Member member;
  private final long name;
  private final Thread thread;

  /** The epoch of each shard in the last answer. */
  private final Map<Integer, Long> epochs = new HashMap<>();

  private volatile boolean stopping;

  SingleNodeUser(Registers registers, Member member, Random random, Runnable pace) {
    this.registers = registers;
    this.member = member;
    this.name = 1_000L + member.id();
    thread = new Thread(() -> use(random, pace), "client-of-node-" + member.id());
    thread.setDaemon(true);
    thread.start();
  }

  private void use(Random random, Runnable pace) {
    while (!stopping) {
      // Few keys, so that it often reads its own writes.
      String key = registers.key(random.nextInt(KEYS), "own" + member.id());
      if (!member.node().isStarted() || member.isStarting()) {
        Waits.pauseMillis(100);
      } else if (random.nextBoolean()) {
        put(key);
      } else {
        get(key);
      }
      Waits.pauseMillis(5);
      pace.run();
    }
  }

  private KvGrpc.KvBlockingStub stub() {
    return KvGrpc.newBlockingStub(member.channel()).withDeadlineAfter(2, TimeUnit.SECONDS);
  }

  private void put(String key) {
    KvGrpc.KvBlockingStub stub = stub();
    String value = registers.nextValue();
    PutRequest request =
        PutRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setValue(ByteString.copyFromUtf8(value))
            .setConsistency(io.cairn.v1.Consistency.CONSISTENCY_EVENTUAL)
            .build();
    registers
        .recorder()
        .record(
            name,
            key,
            Action.write(value),
            Consistency.EVENTUAL,
            () -> {
              try {
                PutResponse response = stub.put(request);
                return written(response.getHeader(), response.getVersion());
              } catch (StatusRuntimeException failed) {
                return new Told(Answer.unknown(), Told.NO_VERSION);
              }
            });
  }

  private void get(String key) {
    KvGrpc.KvBlockingStub stub = stub();
    GetRequest request =
        GetRequest.newBuilder()
            .setKey(ByteString.copyFromUtf8(key))
            .setConsistency(io.cairn.v1.Consistency.CONSISTENCY_EVENTUAL)
            .build();
    registers
        .recorder()
        .record(
            name,
            key,
            Action.read(),
            Consistency.EVENTUAL,
            () -> {
              try {
                GetResponse response = stub.get(request);
                return response.hasValue()
                    ? told(
                        Answer.value(response.getValue().getData().toStringUtf8()),
                        response.getHeader(),
                        response.getValue().getVersion())
                    : told(Answer.value(null), response.getHeader(), Told.NO_VERSION);
              } catch (StatusRuntimeException failed) {
                return new Told(Answer.failed(), Told.NO_VERSION);
              }
            });
  }

  /**
   * Returns the answer of a write, with its epoch only if that is certain. An answer contains the
   * shard's epoch at the time when it is sent. That is known to be the write's epoch only if the
   * shard's previous answer had the same one.
   */
  private Told written(ResponseHeader header, long version) {
    Long before = epochs.get(header.getShard());
    Told told = told(Answer.done(), header, version);
    return before != null && before == header.getEpoch() ? told : Told.done(version);
  }

  private Told told(Answer answer, ResponseHeader header, long version) {
    epochs.put(header.getShard(), header.getEpoch());
    return new Told(
        answer.from(Integer.parseInt(header.getNodeId()), header.getEpoch(), version), version);
  }

  void stop() throws InterruptedException {
    stopping = true;
    thread.join(30_000);
  }
}
