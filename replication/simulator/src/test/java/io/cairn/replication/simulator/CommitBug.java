package io.cairn.replication.simulator;

import static io.cairn.replication.simulator.PlantedBug.SHARDED;
import static io.cairn.replication.simulator.world.Trait.BOUNDED_STALENESS;
import static io.cairn.replication.simulator.world.Trait.CALM;
import static io.cairn.replication.simulator.world.Trait.CONDITIONS;
import static io.cairn.replication.simulator.world.Trait.CRASHES;
import static io.cairn.replication.simulator.world.Trait.DELAYS;
import static io.cairn.replication.simulator.world.Trait.FEW_CLIENTS;
import static io.cairn.replication.simulator.world.Trait.HOT_KEYS;
import static io.cairn.replication.simulator.world.Trait.LOCKS;
import static io.cairn.replication.simulator.world.Trait.LONG_LOGS;
import static io.cairn.replication.simulator.world.Trait.ONE_REPLICA;
import static io.cairn.replication.simulator.world.Trait.READERS;
import static io.cairn.replication.simulator.world.Trait.SESSIONS;
import static io.cairn.replication.simulator.world.Trait.SPARE_NODES;
import static io.cairn.replication.simulator.world.Trait.TRANSACTIONS;

import io.cairn.replication.core.command.Command;
import io.cairn.replication.core.command.CommandPhase;
import io.cairn.replication.core.command.CommittedOperations;
import io.cairn.replication.core.command.Reply;
import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.record.Operation;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteGuard;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import io.cairn.replication.simulator.node.Parts;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedStore;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Bugs in transactions over several shards. */
final class CommitBug {
  /**
   * The keys that a transaction has read are not locked, so others may change them before it is
   * decided.
   */
  static final PlantedBug WHAT_IS_READ_IS_NOT_LOCKED =
      new PlantedBug(
          "not serializable",
          SHARDED.with(TRANSACTIONS, DELAYS, CALM, ONE_REPLICA, HOT_KEYS).without(FEW_CLIENTS),
          new Parts() {
            @Override
            public WriteGuard guard(
                WriteGuard guard, Command command, @Nullable CommandPhase stage) {
              if (!(stage instanceof CommandPhase.Prepare prepare)
                  || !command.writes().stream()
                      .allMatch(write -> write.kind() == Command.Write.Kind.PUT)) {
                return guard;
              }
              List<byte[]> puts =
                  command.writes().stream()
                      .map(put ->
                          Operation.put(
                              put.key(), put.value(), -put.ttlMillis(), Operation.NO_CLIENT, 0))
                      .toList();
              List<byte[]> part =
                  List.of(
                      OpenTransactions.prepare(
                          prepare.id(),
                          new TransactionPart(List.of(), KeySelection.of(List.of()), puts)));
              return new WriteGuard(
                  guard.look(),
                  part,
                  true,
                  newest -> guard.judge().operationsOrNull(newest) == null ? null : part);
            }
          });

  /** A reader sees the old value after a client was told that the transaction is committed. */
  static final PlantedBug READERS_IGNORE_LOCKS =
      new PlantedBug(
          "a read missed what was committed",
          SHARDED.with(TRANSACTIONS, DELAYS, CALM, ONE_REPLICA, READERS),
          new Parts() {
            @Override
            public Machine machine(Machine.Setup setup) {
              return new MutantMachine(setup) {
                @Override
                public boolean transactionMayWrite(Key key) {
                  return false;
                }
              };
            }
          });

  /** The decision is sent once, and then forgotten although a shard has not answered. */
  static final PlantedBug DECISION_IS_FORGOTTEN_EARLY =
      new PlantedBug(
          "a transaction is not whole",
          SHARDED.with(TRANSACTIONS, ONE_REPLICA, SPARE_NODES),
          new Parts() {
            @Override
            public CommitNode commitNode(CommitNode node) {
              return new MutantNode(node) {
                private final Set<String> sent = new HashSet<>();

                @Override
                public void end(
                    int shard,
                    TransactionId id,
                    boolean commit,
                    Consumer<CommittedOperations> done) {
                  if (!commit || sent.add(id + " to " + shard)) {
                    super.end(shard, id, commit, done);
                  } else {
                    done.accept(CommittedOperations.UNKNOWN);
                  }
                }
              };
            }
          });

  /** A shard aborts its part when the decision is not known yet. */
  static final PlantedBug UNDECIDED_COUNTS_AS_ABORTED =
      new PlantedBug(
          "a transaction is not whole",
          SHARDED.with(TRANSACTIONS),
          new Parts() {
            @Override
            public CommitNode commitNode(CommitNode node) {
              return new MutantNode(node) {
                @Override
                public void ask(TransactionId id, Consumer<Outcome> answer) {
                  super.ask(
                      id,
                      outcome ->
                          answer.accept(outcome == Outcome.UNDECIDED ? Outcome.ABORTED : outcome));
                }
              };
            }
          });

  /** After a restart, a replica does not know what was prepared. */
  static final PlantedBug PARTS_ARE_LOST_IN_A_RESTART =
      new PlantedBug(
          "a read missed what was committed",
          SHARDED
              .with(TRANSACTIONS, CRASHES, DELAYS, ONE_REPLICA, SPARE_NODES)
              .without(FEW_CLIENTS, CONDITIONS, READERS, LOCKS, LONG_LOGS),
          new Parts() {
            @Override
            public SimulatedStore store() {
              return new SimulatedStore() {
                @Override
                public List<OpenTransactions.Entry> transactions() {
                  return List.of();
                }
              };
            }
          });

  /**
   * The client hears that its transaction is applied, although another shard lacked replicas and it
   * was aborted.
   */
  static final PlantedBug ABORTED_REPORTED_AS_BELOW_LEVEL =
      new PlantedBug(
          "a transaction is not whole",
          SHARDED.with(TRANSACTIONS),
          new Parts() {
            @Override
            public Reply reply(Reply reply) {
              return reply instanceof Reply.Problem problem
                      && problem.kind() == Reply.Problem.Kind.NOT_ENOUGH_REPLICAS
                  ? new Reply.Unconfirmed(new WriteResult.BelowLevel(0, false))
                  : reply;
            }
          });

  /** The writes in other shards than the deciding one are reported with version 0. */
  static final PlantedBug VERSIONS_OF_THE_DECIDING_SHARD_ALONE =
      new PlantedBug(
          "a transaction reports version 0",
          SHARDED.with(TRANSACTIONS),
          new Parts() {
            @Override
            public Reply reply(Reply reply) {
              return reply instanceof Reply.Answer all && all.written().size() > 1
                  ? new Reply.Answer(
                      all.done(),
                      all.failedCheck(),
                      all.repeated(),
                      all.found(),
                      all.checked(),
                      all.written().subList(0, 1),
                      all.seen())
                  : reply;
            }
          });

  /**
   * A session scan reads the store, although its client's transaction was written there after the
   * offset that the client has seen.
   */
  static final PlantedBug SESSION_SCAN_MISSES_ITS_OWN_TRANSACTION =
      new PlantedBug(
          "a session went back in time",
          SHARDED.with(TRANSACTIONS, SESSIONS, CALM).without(BOUNDED_STALENESS, ONE_REPLICA),
          new Parts() {
            @Override
            public List<Frontier.Span> toSession(List<Frontier.Span> seen) {
              // Each shard's first span is from its vote, and the second from its writes.
              Set<Integer> shards = new HashSet<>();
              return seen.stream().filter(span -> shards.add(span.bound().shard())).toList();
            }

            @Override
            public Machine machine(Machine.Setup setup) {
              return new Machine(setup) {
                @Override
                public boolean isInStore(
                    SessionRead read, List<Bound> seen, long maxStalenessNanos) {
                  return read.isFresh()
                      && replica.transactions().lockNothing()
                      && seen.stream()
                          .allMatch(bound -> bound.offset() <= status().appliedOffset());
                }
              };
            }
          });

  /** An answer from several shards advances the session only in the first. */
  static final PlantedBug SESSION_ADVANCES_IN_ONE_SHARD =
      new PlantedBug(
          "a session went back in time",
          SHARDED.with(TRANSACTIONS, SESSIONS).without(ONE_REPLICA),
          new Parts() {
            @Override
            public List<Frontier.Span> toSession(List<Frontier.Span> seen) {
              return seen.stream().limit(1).toList();
            }
          });

  /** A node into which a subclass plants a bug. */
  private static class MutantNode implements CommitNode {
    private final CommitNode real;

    MutantNode(CommitNode real) {
      this.real = real;
    }

    @Override
    public ReplicaStatus status() {
      return real.status();
    }

    @Override
    public OpenTransactions transactions() {
      return real.transactions();
    }

    @Override
    public void propose(WriteGuard guard, WriteId id, Consumer<WriteResult> answer) {
      real.propose(guard, id, answer);
    }

    @Override
    public void recall(long offset, Consumer<CommittedOperations> answer) {
      real.recall(offset, answer);
    }

    @Override
    public void end(
        int shard, TransactionId id, boolean commit, Consumer<CommittedOperations> done) {
      real.end(shard, id, commit, done);
    }

    @Override
    public void ask(TransactionId id, Consumer<Outcome> answer) {
      real.ask(id, answer);
    }
  }

  private CommitBug() {}
}
