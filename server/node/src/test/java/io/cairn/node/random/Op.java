package io.cairn.node.random;

import static io.cairn.node.random.Span.bytes;

import io.cairn.client.Change;
import io.cairn.client.Transaction;
import io.cairn.client.Txn;
import io.cairn.client.WriteOption;
import java.math.BigInteger;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A write, alone or in a transaction, and what it means for a sorted map. */
sealed interface Op {

  /** The first key that the write can change. */
  String key();

  /** Returns false, and changes nothing, if an increment has no sum. */
  boolean applyTo(Map<String, String> values);

  /** Returns the key's new entry; null for a clear, which has several. */
  Model.@Nullable Write applyTo(Model model);

  void addTo(Txn txn);

  void addTo(Transaction transaction);

  static WriteOption[] ttl(long millis) {
    return millis == 0
        ? new WriteOption[0]
        : new WriteOption[] {WriteOption.expireAfter(Duration.ofMillis(millis))};
  }

  record Put(String key, String value, long ttlMillis) implements Op {
    @Override
    public boolean applyTo(Map<String, String> values) {
      values.put(key, value);
      return true;
    }

    @Override
    public Model.Write applyTo(Model model) {
      return model.put(key, value, ttlMillis);
    }

    @Override
    public void addTo(Txn txn) {
      txn.put(bytes(key), bytes(value), ttl(ttlMillis));
    }

    @Override
    public void addTo(Transaction transaction) {
      transaction.put(bytes(key), bytes(value), ttl(ttlMillis));
    }
  }

  record Delete(String key) implements Op {
    @Override
    public boolean applyTo(Map<String, String> values) {
      values.remove(key);
      return true;
    }

    @Override
    public Model.Write applyTo(Model model) {
      return model.remove(key, Change.Type.DELETE);
    }

    @Override
    public void addTo(Txn txn) {
      txn.delete(bytes(key));
    }

    @Override
    public void addTo(Transaction transaction) {
      transaction.delete(bytes(key));
    }
  }

  record Increment(String key, long delta, long ttlMillis) implements Op {
    private static final int LONGEST_NUMBER = 20;

    @Nullable String sumOrNull(@Nullable String value) {
      if (value != null && (value.length() > LONGEST_NUMBER || !value.matches("[-+]?[0-9]+"))) {
        return null;
      }
      BigInteger number = value == null ? BigInteger.ZERO : new BigInteger(value);
      BigInteger sum = number.add(BigInteger.valueOf(delta));
      return number.bitLength() < Long.SIZE && sum.bitLength() < Long.SIZE ? sum.toString() : null;
    }

    @Override
    public boolean applyTo(Map<String, String> values) {
      String sum = sumOrNull(values.get(key));
      if (sum != null) {
        values.put(key, sum);
      }
      return sum != null;
    }

    @Override
    public Model.Write applyTo(Model model) {
      Model.Write before = model.getOrNull(key);
      return model.put(
          key,
          Objects.requireNonNull(sumOrNull(before == null ? null : before.value)),
          before == null ? ttlMillis : before.ttlMillis);
    }

    @Override
    public void addTo(Txn txn) {
      txn.increment(bytes(key), delta, ttl(ttlMillis));
    }

    @Override
    public void addTo(Transaction transaction) {
      transaction.increment(bytes(key), delta, ttl(ttlMillis));
    }
  }

  record Clear(Span span) implements Op {
    @Override
    public String key() {
      return span.start();
    }

    @Override
    public boolean applyTo(Map<String, String> values) {
      values.keySet().removeIf(span::contains);
      return true;
    }

    @Override
    public Model.@Nullable Write applyTo(Model model) {
      model.in(span).forEach(entry -> model.remove(entry.key, Change.Type.RANGE_DELETE));
      return null;
    }

    @Override
    public void addTo(Txn txn) {
      txn.clear(span.toRange());
    }

    @Override
    public void addTo(Transaction transaction) {
      transaction.clear(span.toRange());
    }
  }
}
