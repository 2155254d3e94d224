package io.cairn.spring;

import io.cairn.api.Printable;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.Condition;
import io.cairn.client.LockHolder;
import io.cairn.client.WriteOption;
import io.cairn.client.Written;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements ShedLock's locks as keys with a TTL. The store's clock decides about expiry, so the
 * programs' clocks need not agree. A holder whose lock has expired cannot release that of the next
 * holder. An interrupt cancels no call, because that could leave a lock without a holder.
 */
public final class CairnLockProvider implements ExtensibleLockProvider {

  private static final Logger LOG = LoggerFactory.getLogger(CairnLockProvider.class);
  private static final Duration LONGEST_UNLOCK_WAIT = Duration.ofSeconds(10);
  private static final Duration SHORTEST = Duration.ofMillis(1);

  private final CairnClient client;
  private final String prefix;

  /**
   * Makes a provider.
   *
   * @param prefix comes before the name of a lock in its key
   */
  public CairnLockProvider(CairnClient client, String prefix) {
    this.client = client;
    this.prefix = prefix;
  }

  @Override
  public Optional<SimpleLock> lock(LockConfiguration lock) {
    return hold(lock, LockHolder.newValue(), Condition.absent());
  }

  private Optional<SimpleLock> hold(LockConfiguration lock, byte[] holder, Condition condition) {
    BlockingCalls.requireMayBlock(client);
    Written written =
        BlockingCalls.await(
            BlockingCalls.inTurn(() -> put(lock, holder, condition, lock.getLockAtMostUntil())));
    return written.done()
        ? Optional.of(new Held(lock, holder, written.version()))
        : Optional.empty();
  }

  private CompletableFuture<Written> put(
      LockConfiguration lock, byte[] holder, Condition condition, Instant until) {
    return client.async().putIf(key(lock), holder, condition, WriteOption.expireAfter(left(until)));
  }

  private static Duration left(Instant until) {
    Duration left = Duration.between(ClockProvider.now(), until);
    return left.compareTo(SHORTEST) < 0 ? SHORTEST : left;
  }

  private byte[] key(LockConfiguration lock) {
    return Codec.TEXT.encode(prefix + lock.getName());
  }

  private final class Held extends AbstractSimpleLock {

    private final byte[] holder;
    private final Condition isStillMine;

    Held(LockConfiguration lock, byte[] holder, long version) {
      super(lock);
      this.holder = holder;
      isStillMine = Condition.version(version);
    }

    /** Never throws, which would hide the job's result. Tries until the lock has expired. */
    @Override
    protected void doUnlock() {
      CompletableFuture<?> released =
          BlockingCalls.repeat(
                  this::release,
                  BlockingCalls::isOutage,
                  left(lockConfiguration.getLockAtMostUntil()))
              .whenComplete((written, failure) -> {
                if (failure != null) {
                  String name = Printable.line(lockConfiguration.getName());
                  LOG.warn("The lock {} may stay until it expires.", name, failure);
                }
              });
      if (client.mayBlock()) {
        BlockingCalls.within(LONGEST_UNLOCK_WAIT, released)
            .handle((written, failure) -> true)
            .join();
      }
    }

    private CompletableFuture<Written> release() {
      Instant until = lockConfiguration.getLockAtLeastUntil();
      return until.isAfter(ClockProvider.now())
          ? put(lockConfiguration, holder, isStillMine, until)
          : client.async().deleteIf(key(lockConfiguration), isStillMine);
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      return hold(longer, holder, isStillMine);
    }
  }
}
