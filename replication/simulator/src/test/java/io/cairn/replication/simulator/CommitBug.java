package io.cairn.replication.simulator;

import io.cairn.replication.core.command.WriteId;
import io.cairn.replication.core.command.Written;
import io.cairn.replication.core.commit.CommitNode;
import io.cairn.replication.core.commit.Outcome;
import io.cairn.replication.core.metadata.ProcessId;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.replica.Guard;
import io.cairn.replication.core.replica.ReplicaOptions;
import io.cairn.replication.core.replica.ReplicaStatus;
import io.cairn.replication.core.replica.Start;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.core.transaction.OpenTransactions;
import io.cairn.replication.core.transaction.TransactionId;
import io.cairn.replication.core.transaction.TransactionPart;
import java.util.List;
import java.util.function.Consumer;

/** Bugs in transactions over several shards. */
enum CommitBug implements PlantedBug {
  /**
   * The keys that a transaction has read are not locked, so others may change them before it is
   * decided.
   */
  WHAT_IS_READ_IS_NOT_LOCKED(
      "not serializable",
      new Parts() {
        @Override
        TransactionPart transactionPart(TransactionPart part) {
          return new TransactionPart(List.of(), part.unchanged(), part.writes());
        }
      }),
  /** A reader sees the old value after a client was told that the transaction is committed. */
  READERS_IGNORE_LOCKS(
      "key ",
      new Parts() {
        @Override
        public Machine machine(ProcessId self, ReplicaOptions options, Start start) {
          return new MutantMachine(self, options, start) {
            @Override
            public boolean transactionMayWrite(Key key) {
              return false;
            }
          };
        }
      }),
  /** The decision is forgotten before the other shards have committed their parts. */
  DECISION_IS_FORGOTTEN_EARLY(
      "a transaction is not whole",
      new Parts() {
        @Override
        CommitNode commitNode(CommitNode node) {
          return new MutantNode(node) {
            @Override
            public void end(int shard, TransactionId id, boolean commit, Consumer<Written> done) {
              super.end(shard, id, commit, written -> {});
              done.accept(Written.UNKNOWN);
            }
          };
        }
      }),
  /** A shard aborts its part when the decision is not known yet. */
  UNDECIDED_COUNTS_AS_ABORTED(
      "a transaction is not whole",
      new Parts() {
        @Override
        CommitNode commitNode(CommitNode node) {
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
      }),
  /** After a restart, a replica does not know what was prepared. */
  PARTS_ARE_LOST_IN_A_RESTART(
      "a transaction is not whole",
      new Parts() {
        @Override
        public SimulatedStore store() {
          return new SimulatedStore() {
            @Override
            List<OpenTransactions.Entry> transactions() {
              return List.of();
            }
          };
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
    public void propose(Guard guard, WriteId id, Consumer<WriteResult> answer) {
      real.propose(guard, id, answer);
    }

    @Override
    public void recall(long offset, Consumer<Written> answer) {
      real.recall(offset, answer);
    }

    @Override
    public void end(int shard, TransactionId id, boolean commit, Consumer<Written> done) {
      real.end(shard, id, commit, done);
    }

    @Override
    public void ask(TransactionId id, Consumer<Outcome> answer) {
      real.ask(id, answer);
    }
  }

  private final String expected;

  @SuppressWarnings("ImmutableEnumChecker") // it only makes things
  private final Parts parts;

  CommitBug(String expected, Parts parts) {
    this.expected = expected;
    this.parts = parts;
  }

  @Override
  public int seeds() {
    return 300;
  }

  @Override
  public String expected() {
    return expected;
  }

  @Override
  public Parts parts() {
    return parts;
  }

  @Override
  public void run(int seed) {
    new SeveralShards(seed, parts, Transcript.none()).run();
  }
}
