package io.cairn.reliability.faults;

import io.cairn.reliability.Shell;
import io.cairn.rig.NotInTimeException;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/** Has the cluster verify and compare its replicas. */
public final class Scrubs {
  private static final int SOUND_SECONDS = 120;

  private Scrubs() {}

  /** Runs {@code cairn cluster verify}, and returns what it has printed. */
  static String verify(Site site) {
    try {
      return Shell.run(site.cluster().call("cluster", "verify", "--timeout=60s"));
    } catch (IOException failed) {
      return String.valueOf(failed.getMessage());
    }
  }

  /**
   * Waits until all replicas were verified at once, and are sound and equal.
   *
   * @param mayHeal false if damage is a violation, even if it heals
   */
  public static void awaitSound(Site site, boolean mayHeal) {
    AtomicReference<String> last = new AtomicReference<>("");
    BooleanSupplier isSound =
        () -> {
          site.roles().awaitWell();
          String found = verify(site);
          last.set(found);
          if (found.contains("DIFFER") || (!mayHeal && found.contains("DAMAGED"))) {
            throw new NotInTimeException("the replicas are not sound and equal");
          }
          return found.endsWith("All replicas are sound and equal.");
        };
    try {
      site.cluster().await("sound replicas", SOUND_SECONDS, isSound);
    } catch (NotInTimeException unsound) {
      throw new NotInTimeException(unsound.getMessage() + ": " + last);
    }
  }
}
