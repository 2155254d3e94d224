package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;
import static io.cairn.node.random.Span.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.api.Failure;
import io.cairn.client.CairnException;
import io.cairn.client.Transaction;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * A call of {@code transact}. Other steps interrupt the function's first run. The run that commits
 * must have read what the model has at the commit.
 */
record Transact(List<Action> actions) implements Step {

  sealed interface Action {}

  record Get(String key) implements Action {}

  record Scan(Span span) implements Action {}

  record Write(Op op) implements Action {}

  record Interrupt(Step step) implements Action {}

  @Override
  public void run(Run run) {
    List<Boolean> hadSums = new ArrayList<>(List.of(readsOrNull(run.model) != null));
    AtomicInteger nextInterrupt = new AtomicInteger();
    try {
      List<Map<String, String>> read =
          run.client.transact(transaction -> work(transaction, run, nextInterrupt, hadSums));
      assertThat(read).as("what the function has read").isEqualTo(readsOrNull(run.model));
      writes().forEach(write -> write.applyTo(run.model));
    } catch (CairnException failed) {
      if (failed.reason() == Failure.OUTSIDE_RETRY_WINDOW) {
        run.settle(failed, writes());
      } else if (failed.reason() != Failure.NOT_A_NUMBER || !hadSums.contains(false)) {
        throw failed;
      }
    }
  }

  private List<Map<String, String>> work(
      Transaction transaction, Run run, AtomicInteger nextInterrupt, List<Boolean> hadSums) {
    List<Map<String, String>> read = new ArrayList<>();
    for (int i = 0; i < actions.size(); i++) {
      Action action = actions.get(i);
      switch (action) {
        case Get get -> {
          byte[] value = transaction.get(bytes(get.key));
          read.add(value == null ? Map.of() : Map.of(get.key, text(value)));
        }
        case Scan scan -> {
          Map<String, String> entries = new TreeMap<>();
          transaction
              .scan(scan.span.toRange())
              .forEach((key, value) -> entries.put(text(key), text(value)));
          read.add(entries);
        }
        case Write write -> write.op.addTo(transaction);
        case Interrupt interrupt -> {
          if (i >= nextInterrupt.get()) {
            nextInterrupt.set(i + 1);
            interrupt.step.run(run);
            hadSums.add(readsOrNull(run.model) != null);
          }
        }
      }
    }
    return read;
  }

  /** Returns what the function reads in the model; null if an increment has no sum. */
  private @Nullable List<Map<String, String>> readsOrNull(Model model) {
    Map<String, String> values = model.values();
    List<Map<String, String>> read = new ArrayList<>();
    for (Action action : actions) {
      Map<String, String> entries = new TreeMap<>(values);
      switch (action) {
        case Get get -> {
          entries.keySet().removeIf(key -> !key.equals(get.key));
          read.add(entries);
        }
        case Scan scan -> {
          entries.keySet().removeIf(key -> !scan.span.contains(key));
          read.add(entries);
        }
        case Write write -> {
          if (!write.op.applyTo(values)) {
            return null;
          }
        }
        case Interrupt _ -> {}
      }
    }
    return read;
  }

  /** Returns the writes as a feed shows them: the clears, then the last write of each key. */
  private List<Op> writes() {
    List<Op> all = new ArrayList<>();
    Map<String, Op> last = new LinkedHashMap<>();
    for (Action action : actions) {
      if (action instanceof Write write) {
        if (write.op instanceof Op.Clear clear) {
          all.add(clear);
          last.keySet().removeIf(clear.span()::contains);
        } else {
          last.put(write.op.key(), write.op);
        }
      }
    }
    all.addAll(last.values());
    return all;
  }
}
