package io.cairn.replication.simulator;

import io.cairn.replication.core.replica.Effect;
import io.cairn.replication.core.replica.Input;
import io.cairn.replication.core.replica.Proposal;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Machine;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A replica into which a subclass plants a bug. */
class MutantMachine extends Machine {
  /** The same replica without the bug. */
  final Machine real;

  /** How often the replica has truncated its log. */
  private int cuts;

  /** Returns {@link Parts} that create each replica with this maker, and so with its bug. */
  static Parts parts(Function<Setup, Machine> maker) {
    return new Parts() {
      @Override
      public Machine machine(Setup setup) {
        return maker.apply(setup);
      }
    };
  }

  /** Splits an input with several reads, so that a bug can handle each one. */
  static List<Input> oneByOne(Input input) {
    return input instanceof Input.Read read
        ? read.barriers().stream().<Input>map(b -> new Input.Read(List.of(b))).toList()
        : List.of(input);
  }

  /** Returns parts whose replicas get changed inputs. */
  static Parts inputs(UnaryOperator<Input> bug) {
    return parts(setup ->
        new MutantMachine(setup) {
          @Override
          public void step(Input input, Consumer<Effect> effects) {
            super.step(bug.apply(input), effects);
          }
        });
  }

  /** Returns the input with each of its proposals changed. */
  static Input changed(Input input, UnaryOperator<Proposal> change) {
    return input instanceof Input.Propose propose
        ? new Input.Propose(
            propose.proposals().stream().map(change).toList(),
            propose.nowMillis(),
            propose.nowNanos())
        : input;
  }

  static Proposal withGuard(Proposal of, WriteGuard guard) {
    return new Proposal(
        guard, of.clientId(), of.sequence(), of.seenOffset(), of.firstAttempt(), of.context());
  }

  MutantMachine(Setup setup) {
    super(setup);
    real = new Machine(setup, replica);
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
}
