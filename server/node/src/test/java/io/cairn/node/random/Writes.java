package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Failure;
import io.cairn.client.CairnException;
import io.cairn.client.Change;
import io.cairn.client.Condition;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.Txn;
import io.cairn.client.TxnResult;
import io.cairn.client.Written;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The steps that write with one request. */
final class Writes {
  private Writes() {}

  /** A condition. It names no version, because versions differ from store to store. */
  record Check(String key, Kind kind, String otherValue) {
    enum Kind {
      ABSENT,
      PRESENT,
      SAME_VALUE,
      OTHER_VALUE,
      SAME_VERSION,
      OLDER_VERSION,
      LARGEST_VERSION,
      /** Whatever is true of the key. Most transactions would fail without such checks. */
      TRUE
    }

    record Judged(Condition condition, boolean holds) {}

    Judged judge(Run run) {
      Model.Write entry = run.model.getOrNull(key);
      if (entry != null && entry.version() == 0) {
        run.model.require(key, run.client.get(bytes(key)));
      }
      boolean exists = entry != null;
      String value = entry == null ? "" : Objects.requireNonNull(entry.value);
      long version = entry == null ? 1 : entry.version();
      long older = run.model.olderVersion(key);
      return switch (kind) {
        case ABSENT -> new Judged(Condition.absent(), !exists);
        case PRESENT -> new Judged(Condition.present(), exists);
        case SAME_VALUE ->
            value.length() > Script.LONGEST_COMPARED_VALUE
                ? new Judged(Condition.present(), true)
                : new Judged(Condition.value(bytes(value)), exists);
        case OTHER_VALUE ->
            new Judged(Condition.value(bytes(otherValue)), exists && value.equals(otherValue));
        case SAME_VERSION -> new Judged(Condition.version(version), exists);
        case OLDER_VERSION -> new Judged(Condition.version(older), exists && older == version);
        case LARGEST_VERSION -> new Judged(Condition.version(Long.MAX_VALUE), false);
        case TRUE -> new Judged(exists ? Condition.version(version) : Condition.absent(), true);
      };
    }
  }

  record Put(Op.Put put) implements Step {
    @Override
    public void run(Run run) {
      send(
          run,
          put,
          () -> run.client.put(bytes(put.key()), bytes(put.value()), Op.ttl(put.ttlMillis())));
    }
  }

  record Delete(String key) implements Step {
    @Override
    public void run(Run run) {
      send(run, new Op.Delete(key), () -> run.client.delete(bytes(key)));
    }
  }

  /**
   * @param value null for a delete
   */
  record Eventual(String key, @Nullable String value) implements Step {
    @Override
    public void run(Run run) {
      run.awaitStableLeaders(); // a leader that is being replaced may rightly lose the write
      ConsistencyLevel level = ConsistencyLevel.EVENTUAL;
      if (value == null) {
        send(run, new Op.Delete(key), () -> run.client.delete(bytes(key), level));
      } else {
        send(run, new Op.Put(key, value, 0), () -> run.client.put(bytes(key), bytes(value), level));
      }
      new Reads.Get(key, ConsistencyLevel.STRONG).run(run); // waits until it is committed
    }
  }

  private static void send(Run run, Op write, Supplier<Long> call) {
    Long version = run.writeOrNull(List.of(write), true, call);
    if (version != null) {
      Objects.requireNonNull(write.applyTo(run.model)).requireVersion(version);
    }
  }

  /**
   * @param value null for a delete
   */
  record Conditional(Check check, @Nullable String value, long ttlMillis) implements Step {
    @Override
    public void run(Run run) {
      Check.Judged judged = check.judge(run);
      byte[] key = bytes(check.key);
      Op write = value == null ? new Op.Delete(check.key) : new Op.Put(check.key, value, ttlMillis);
      Written written =
          run.writeOrNull(
              List.of(write),
              judged.holds,
              () ->
                  value == null
                      ? run.client.deleteIf(key, judged.condition)
                      : run.client.putIf(key, bytes(value), judged.condition, Op.ttl(ttlMillis)));
      if (written == null) {
        return;
      }
      assertThat(written.done()).as("done, if %s", judged.condition).isEqualTo(judged.holds);
      if (written.done()) {
        Objects.requireNonNull(write.applyTo(run.model)).requireVersion(written.version());
      } else if (written.found() == null && run.model.getOrNull(check.key) != null) {
        run.vagueAnswers.add("A condition failed without the value that it found.");
      } else {
        run.model.require(check.key, written.found());
      }
    }
  }

  record Increment(Op.Increment increment) implements Step {
    @Override
    public void run(Run run) {
      Long sum =
          run.writeOrNull(
              List.of(increment),
              true,
              () ->
                  run.client.increment(
                      bytes(increment.key()), increment.delta(), Op.ttl(increment.ttlMillis())));
      if (sum != null) {
        assertThat(sum.toString()).isEqualTo(increment.applyTo(run.model).value);
      }
    }
  }

  record Clear(Span span) implements Step {
    private static final int ATTEMPTS = 5;

    @Override
    public void run(Run run) {
      for (int attempt = 1; ; attempt++) {
        try {
          run.client.clear(span.toRange(), ConsistencyLevel.STRONG);
          new Op.Clear(span).applyTo(run.model);
          return;
        } catch (CairnException failed) {
          // A clear has no write id, so the client leaves it to the program to send it again.
          if (!failed.outcomeUnknown() || attempt == ATTEMPTS) {
            throw failed;
          }
          run.vagueAnswers.add(failed.getMessage());
        }
      }
    }
  }

  record Transaction(List<Check> checks, List<String> gets, List<Op> writes) implements Step {
    @Override
    public void run(Run run) {
      Txn txn = new Txn();
      int failedCheck = 0;
      for (int i = 0; i < checks.size(); i++) {
        Check.Judged judged = checks.get(i).judge(run);
        txn.check(bytes(checks.get(i).key), judged.condition);
        failedCheck = failedCheck == 0 && !judged.holds ? i + 1 : failedCheck;
      }
      gets.forEach(key -> txn.get(bytes(key)));
      writes.forEach(write -> write.addTo(txn));
      TxnResult result = run.writeOrNull(writes, failedCheck == 0, () -> run.client.txn(txn));
      if (result == null) {
        return;
      }
      assertThat(result.done()).as("done; check %d fails", failedCheck).isEqualTo(failedCheck == 0);
      if (result.done() || !result.found().isEmpty()) {
        Reads.require(run.model, gets, result.found());
      }
      if (result.done()) {
        apply(run, result.versions());
      } else if (result.failedCheck() == 0) {
        run.vagueAnswers.add("A transaction failed without the number of its check.");
      } else {
        assertThat(result.failedCheck()).as("the first check that fails").isEqualTo(failedCheck);
      }
      if (!result.checked().isEmpty()) {
        Reads.require(run.model, checks.stream().map(Check::key).toList(), result.checked());
      }
    }

    private void apply(Run run, List<Long> versions) {
      assertThat(versions).as("the versions").hasSameSizeAs(writes);
      for (int i = 0; i < writes.size(); i++) {
        Model.Write write = writes.get(i).applyTo(run.model);
        if (write != null && versions.get(i) != TxnResult.UNKNOWN_VERSION) {
          write.requireVersion(versions.get(i));
        }
      }
      if (versions.contains(TxnResult.UNKNOWN_VERSION)) {
        run.vagueAnswers.add("A transaction did not report the versions of all its writes.");
      }
    }
  }

  /** Puts of different keys that are under way at the same time. */
  record Burst(List<Op.Put> puts) implements Step {
    @Override
    public void run(Run run) {
      List<CompletableFuture<Long>> versions = new ArrayList<>();
      for (Op.Put put : puts) {
        versions.add(
            run.client.async().put(bytes(put.key()), bytes(put.value()), Op.ttl(put.ttlMillis())));
      }
      List<Op.Put> unknown = new ArrayList<>();
      for (int i = 0; i < puts.size(); i++) {
        try {
          long version = versions.get(i).join();
          puts.get(i).applyTo(run.model).requireVersion(version);
        } catch (CompletionException failed) {
          if (!(failed.getCause() instanceof CairnException cause)
              || cause.reason() != Failure.OUTSIDE_RETRY_WINDOW) {
            throw failed;
          }
          run.vagueAnswers.add(cause.getMessage());
          unknown.add(puts.get(i));
        }
      }
      if (!unknown.isEmpty()) {
        run.watchers.forEach(Watcher::forget);
        unknown.forEach(put -> new Put(put).run(run));
      }
    }
  }

  /** Writes a key with a short time to live, and waits until it is gone. */
  record Expire(String key, long ttlMillis, List<Reshape> meanwhile) implements Step {
    @Override
    public void run(Run run) {
      run.awaitStableLeaders(); // no later read could settle an unknown outcome
      long version = run.client.put(bytes(key), bytes("soon gone"), Op.ttl(ttlMillis));
      run.model.put(key, "soon gone", ttlMillis).requireVersion(version);
      meanwhile.forEach(reshape -> reshape.run(run));
      await()
          .pollInSameThread()
          .pollInterval(Duration.ofMillis(20))
          .until(() -> !run.client.exists(bytes(key)));
      run.model.remove(key, Change.Type.EXPIRED);
    }
  }
}
