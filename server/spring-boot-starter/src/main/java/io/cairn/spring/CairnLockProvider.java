package io.cairn.spring;

import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.Condition;
import io.cairn.client.WriteOption;
import io.cairn.client.Written;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import net.javacrumbs.shedlock.core.AbstractSimpleLock;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.Utils;

/**
 * ShedLock's locks as keys that expire. The store's clock decides about expiry, so the programs'
 * clocks need not agree. A holder whose lock has expired cannot release that of the next holder.
 */
public final class CairnLockProvider implements ExtensibleLockProvider {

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
    return hold(lock, Condition.absent(), lock.getLockAtMostUntil());
  }

  private Optional<SimpleLock> hold(LockConfiguration lock, Condition condition, Instant until) {
    Duration left = Duration.between(ClockProvider.now(), until);
    Written written =
        client.putIf(
            key(lock),
            Codec.TEXT.encode(Utils.getHostname()),
            condition,
            WriteOption.expireAfter(left.compareTo(SHORTEST) < 0 ? SHORTEST : left));
    return written.done() ? Optional.of(new Held(lock, written.version())) : Optional.empty();
  }

  private byte[] key(LockConfiguration lock) {
    return Codec.TEXT.encode(prefix + lock.getName());
  }

  private final class Held extends AbstractSimpleLock {

    private final Condition isStillMine;

    Held(LockConfiguration lock, long version) {
      super(lock);
      isStillMine = Condition.version(version);
    }

    @Override
    protected void doUnlock() {
      Instant until = lockConfiguration.getLockAtLeastUntil();
      if (until.isAfter(ClockProvider.now())) {
        var unused = hold(lockConfiguration, isStillMine, until);
      } else {
        client.deleteIf(key(lockConfiguration), isStillMine);
      }
    }

    @Override
    protected Optional<SimpleLock> doExtend(LockConfiguration longer) {
      return hold(longer, isStillMine, longer.getLockAtMostUntil());
    }
  }
}
