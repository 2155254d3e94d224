package io.cairn.replication.simulator.node;

import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.LogRecord;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.check.Waiter;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Takes the requests for a replica, and gives it those that arrive together as one input. */
final class RequestHandler {
  private static final int GATHER_MICROS = 20;

  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final Reads reads;
  private final List<Proposal> proposals = new ArrayList<>();
  private final List<ReadBarrier> barriers = new ArrayList<>();

  /** The steps of requests that are scheduled. */
  private int steps;

  RequestHandler(SimulatedProcess process, RunningReplica replica) {
    this.process = process;
    this.replica = replica;
    reads = new Reads(process, replica, this);
  }

  boolean isIdle() {
    return steps == 0;
  }

  void receive(Request request, Consumer<Response> client) {
    switch (request) {
      case Request.Write write -> later(() -> write(write, client));
      case Request.Get get -> later(() -> reads.get(get, client, null));
      case Request.Scan scan -> reads.scan(scan, client);
      case Request.Run run -> later(() -> replica.commands().run(run, client));
    }
  }

  /** Does the next step of a request, as if on another thread. */
  void later(Runnable step) {
    after(process.handOffMicros(), step);
  }

  /** Runs a step when the disk has been read, which may outlast a change of leader. */
  void afterDiskRead(Runnable step) {
    int micros = process.chance.between(50, process.stalls() ? 200_000 : 3_000);
    process.cluster.onDiskRead(micros);
    after(micros, step);
  }

  private void after(int micros, Runnable step) {
    steps++;
    replica.schedule(
        micros,
        () -> {
          steps--;
          step.run();
        });
  }

  private void write(Request.Write write, Consumer<Response> client) {
    byte[] operation =
        write.operation().clone(); // the leader changes it, and the client may resend it
    if (!fits(List.of(operation))) {
      client.accept(Response.TOO_LARGE);
      return;
    }
    KeySelection.Range keys =
        Operation.isRangeDelete(operation)
            ? new KeySelection.Range(Operation.key(operation), Operation.value(operation))
            : KeySelection.Range.only(write.firstKey());
    Waiter waiter =
        new Waiter("write", null, result -> client.accept(response(result, keys, Map.of())));
    WriteId id = write.id();
    propose(
        new Proposal(
            operation,
            write.level(),
            id.clientId(),
            id.sequence(),
            id.seenOffset(),
            id.firstAttempt(),
            waiter));
  }

  boolean fits(List<byte[]> operations) {
    int bytes = operations.stream().mapToInt(operation -> operation.length).sum();
    return LogRecord.HEADER_BYTES + bytes <= process.options().maxRecordBytes();
  }

  void propose(Proposal proposal) {
    gather(proposals, proposal, replica::propose);
  }

  void await(ReadBarrier barrier) {
    gather(barriers, barrier, all -> replica.step(new Input.Read(all)));
  }

  private <T> void gather(List<T> gathered, T next, Consumer<List<T>> step) {
    gathered.add(next);
    if (gathered.size() == 1) {
      after(
          process.stalls() ? process.chance.between(100, 200_000) : GATHER_MICROS,
          () -> {
            List<T> all = List.copyOf(gathered);
            gathered.clear();
            step.accept(all);
          });
    }
  }

  Response response(
      @Nullable WriteResult result,
      KeySelection.Range keys,
      Map<String, @Nullable Versioned> values) {
    return response(result, keys, values, Frontier.EMPTY);
  }

  Response response(
      @Nullable WriteResult result,
      KeySelection.Range keys,
      Map<String, @Nullable Versioned> values,
      Frontier scanned) {
    ReplicaStatus status = replica.status();
    return new Response(
        result,
        process.nodeId(),
        status.leader(),
        1_000 * process.disk().number + replica.shard(),
        status.epoch(),
        Frontier.of(
            keys, new Bound(replica.shard(), status.epoch(), replica.machine().seenOffset())),
        values,
        scanned,
        null);
  }

  Response refusal(WriteResult.Refusal reason, Key key) {
    return response(new WriteResult.Refused(reason), KeySelection.Range.only(key), Map.of());
  }
}
