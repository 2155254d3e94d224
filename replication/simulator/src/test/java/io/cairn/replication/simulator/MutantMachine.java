package io.cairn.replication.simulator;

import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Look;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.Replica;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.Start;
import io.cairn.replication.core.transaction.OpenTransactions;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** A replica into which a subclass plants a bug. */
class MutantMachine implements Machine {
  final Machine real;

  /** How often the replica has truncated its log. */
  private int cuts;

  /** Makes a replica with a bug. */
  interface Maker {
    Machine make(ProcessId self, ReplicaOptions options, Start start);
  }

  /** Returns {@link Parts} that create each replica with this maker, and so with its bug. */
  static Parts parts(Maker maker) {
    return new Parts() {
      @Override
      public Machine machine(ProcessId self, ReplicaOptions options, Start start) {
        return maker.make(self, options, start);
      }
    };
  }

  /** Splits an input with several reads, so that a bug can handle each one. */
  static List<Input> oneByOne(Input input) {
    return input instanceof Input.Read read
        ? read.barriers().stream().<Input>map(b -> new Input.Read(List.of(b))).toList()
        : List.of(input);
  }

  MutantMachine(ProcessId self, ReplicaOptions options, Start start) {
    real = Machine.of(new Replica(self, Simulation.SHARD, options, start));
  }

  @Override
  public void step(Input input, Consumer<Effect> effects) {
    List<Effect> made = new ArrayList<>();
    real.step(input, made::add);
    for (Effect effect : made) {
      cuts += effect instanceof Effect.CutLog ? 1 : 0;
    }
    for (Effect effect : made) {
      onEffect(effect, effects);
    }
  }

  /** Passes on an effect. A bug may change it. */
  void onEffect(Effect effect, Consumer<Effect> effects) {
    effects.accept(effect);
  }

  static Input later(Input.Tick tick, long millis) {
    return new Input.Tick(tick.nowNanos() + millis * 1_000_000);
  }

  /** Returns a made-up report from the log that everything below the offset is durable. */
  Input durable(long endOffset) {
    return new Input.LogDurable(cuts, endOffset, 0);
  }

  @Override
  public ReplicaStatus status() {
    return real.status();
  }

  @Override
  public PendingTail.@Nullable Entry newestPendingOrNull(Key key) {
    return real.newestPendingOrNull(key);
  }

  @Override
  public Look look(Key... keys) {
    return real.look(keys);
  }

  @Override
  public @Nullable SessionRead sessionReadOrNull(Request.Seen seen, LongSupplier clock) {
    return real.sessionReadOrNull(seen, clock);
  }

  @Override
  public OpenTransactions transactions() {
    return real.transactions();
  }

  @Override
  public boolean transactionMayWrite(Key key) {
    return real.transactionMayWrite(key);
  }

  @Override
  public int pendingRanges() {
    return real.pendingRanges();
  }

  @Override
  public boolean mayAnswer(ReadBarrier barrier, boolean ledAlone, LongSupplier clock) {
    return real.mayAnswer(barrier, ledAlone, clock);
  }

  @Override
  public long recoverFromOffset() {
    return real.recoverFromOffset();
  }

  @Override
  public long highWatermark() {
    return real.highWatermark();
  }

  @Override
  public long seenOffset() {
    return real.seenOffset();
  }
}
