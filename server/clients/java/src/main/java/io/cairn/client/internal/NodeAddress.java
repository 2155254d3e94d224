package io.cairn.client.internal;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import io.grpc.ManagedChannel;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The address of a node, whose name may move to another IP address, as that of a pod does.
 * Thread-safe.
 *
 * <p>gRPC and the JVM each cache a DNS lookup for 30 s, twice the default deadline. A library must
 * not change that for the whole program. But a new channel has an empty cache, and the JVM's cache
 * is case-sensitive, whereas DNS and TLS are not. So after a failure the name is looked up with
 * different capitalisation, and new channels use that one.
 */
public final class NodeAddress {
  private static final long LOOKUP_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The number of letters whose case varies. It gives 256 spellings, so each has left the JVM's
   * cache before it is used again.
   */
  private static final int VARIED_LETTERS = 8;

  private final Endpoints.Endpoint endpoint;
  private final Function<Endpoints.Endpoint, ManagedChannel> opener;

  /** The host name, in the capitalisation that new channels use. */
  private volatile String spelling;

  /** The result of the last lookup; empty before the first. Used by one lookup at a time. */
  private volatile Set<InetAddress> known = Set.of();

  // Guarded by this
  private boolean isLookingUp;
  private long nextLookupNanos = System.nanoTime();

  public NodeAddress(
      Endpoints.Endpoint endpoint, Function<Endpoints.Endpoint, ManagedChannel> opener) {
    this.endpoint = endpoint;
    this.opener = opener;
    spelling = endpoint.host();
  }

  ManagedChannel open() {
    return opener.apply(new Endpoints.Endpoint(spelling, endpoint.port()));
  }

  /**
   * Looks the name up in the background, at most once a second.
   *
   * @param onMoved called if the open channels may lead to a former IP address. Its argument is
   *     true if they certainly do.
   */
  synchronized void check(Consumer<Boolean> onMoved) {
    long nowNanos = System.nanoTime();
    if (isLookingUp || nowNanos - nextLookupNanos < 0) {
      return;
    }
    nextLookupNanos = nowNanos + LOOKUP_PAUSE_NANOS;
    if (endpoint.host().contains(":") || InetAddresses.isInetAddress(endpoint.host())) {
      return;
    }
    isLookingUp = true;
    Thread thread = new Thread(() -> lookUp(nowNanos, onMoved), "cairn-client-lookup");
    thread.setDaemon(true);
    thread.start();
  }

  boolean wasLookedUp() {
    return !known.isEmpty();
  }

  private void lookUp(long nowNanos, Consumer<Boolean> onMoved) {
    try {
      String name = spell(endpoint.host(), nowNanos / LOOKUP_PAUSE_NANOS);
      Set<InetAddress> found = addressesOrNull(name);
      if (found == null) { // a file in jdk.net.hosts.file knows only the spelling that it has
        name = endpoint.host();
        found = addressesOrNull(name);
      }
      Set<InetAddress> before = known;
      if (found != null && !found.equals(before)) {
        known = found;
        spelling = name;
        onMoved.accept(!before.isEmpty() && before.stream().noneMatch(found::contains));
      }
    } finally {
      synchronized (this) {
        isLookingUp = false;
      }
    }
  }

  /** Each bit of the number says whether one letter is a capital. */
  private static String spell(String name, long number) {
    char[] letters = Ascii.toLowerCase(name).toCharArray();
    for (int i = 0, bit = 0; i < letters.length && bit < VARIED_LETTERS; i++) {
      if (Ascii.isLowerCase(letters[i]) && (number >> bit++ & 1) == 1) {
        letters[i] = Ascii.toUpperCase(letters[i]);
      }
    }
    return new String(letters);
  }

  private static @Nullable Set<InetAddress> addressesOrNull(String name) {
    try {
      return Set.copyOf(Arrays.asList(InetAddress.getAllByName(name)));
    } catch (UnknownHostException notNow) {
      return null;
    }
  }

  @Override
  public String toString() {
    return endpoint.toString();
  }
}
