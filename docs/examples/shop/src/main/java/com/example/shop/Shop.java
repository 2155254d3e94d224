package com.example.shop;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnClientBuilder;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;

/** Restocks an item under a lock, and sells some of it in a transaction. */
public final class Shop {
  private Shop() {}

  /** Takes the nodes' addresses, separated by commas, from its argument or CAIRN_ENDPOINTS. */
  public static void main(String[] args) {
    String usual = System.getenv().getOrDefault("CAIRN_ENDPOINTS", "127.0.0.1:7400");
    try (DistributedKVStore store = connect(args.length > 0 ? args[0] : usual)) {
      restockIfLow(store, "apples");
      long left = sell(store, "apples", 3);
      System.out.println("Sold 3 apples, " + left + " left");
    }
  }

  /** The lock keeps two instances from both seeing a low stock and both calling the supplier. */
  private static void restockIfLow(DistributedKVStore store, String item) {
    try (Lock lock = store.lock("shop/locks/" + item, Duration.ofSeconds(10))) {
      if (quantity(store.get("shop/stock/" + item)) >= 5) {
        return;
      }
      long delivered = 10; // a real shop would call its supplier here, outside the transaction
      store.transact(tx -> {
        tx.guardedBy(lock); // commits only if this process still holds the lock
        tx.increment("shop/stock/" + item, delivered);
        return null;
      });
    }
  }

  /** Records an order and reduces the stock atomically. Returns the remaining stock. */
  private static long sell(DistributedKVStore store, String item, long amount) {
    String order = "shop/orders/" + UUID.randomUUID();
    // If another client changes the stock before the commit, the function runs again.
    return store.transact(tx -> {
      long left = quantity(tx.get("shop/stock/" + item)) - amount;
      if (left < 0) {
        throw new IllegalStateException("Not enough " + item); // nothing is written
      }
      tx.put("shop/stock/" + item, Long.toString(left));
      tx.put(order, amount + " " + item);
      return left;
    });
  }

  private static long quantity(String valueOrNull) {
    return Long.parseLong(Objects.requireNonNullElse(valueOrNull, "0"));
  }

  /** Configures TLS and a token from the same variables as the cairn command. */
  private static DistributedKVStore connect(String endpoints) {
    CairnClientBuilder builder = CairnClient.builder().endpoints(endpoints);
    Path authority = fileOrNull("CAIRN_CLIENT_TLS_CA");
    Path certificate = fileOrNull("CAIRN_CLIENT_TLS_CERTIFICATE");
    if (authority != null || certificate != null) {
      builder.tls(authority, certificate, fileOrNull("CAIRN_CLIENT_TLS_KEY"));
    }
    Path token = fileOrNull("CAIRN_CLIENT_TOKEN_FILE");
    if (token != null) {
      builder.tokenFile(token);
      builder.insecure(Boolean.parseBoolean(System.getenv("CAIRN_CLIENT_INSECURE")));
    }
    return DistributedKVStore.over(builder.build());
  }

  private static Path fileOrNull(String variable) {
    String value = System.getenv(variable);
    return value == null || value.isEmpty() ? null : Path.of(value);
  }
}
