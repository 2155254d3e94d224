package io.cairn.reliability.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.client.CairnClient;
import io.cairn.client.ConsistencyLevel;
import io.cairn.client.VersionedValue;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Threads that write one shared key and read it from any replica while faults occur. No thread may
 * miss its own write, or read an older value than before.
 */
final class SessionReaders {
  private static final int READS_AFTER_A_WRITE = 5;
  private static final int MAX_VIOLATIONS = 20;

  private final byte[] key;
  private final ClientThreads threads;
  private final List<String> violations = Collections.synchronizedList(new ArrayList<>());

  SessionReaders(Clients clients, String name) {
    key = name.getBytes(UTF_8);
    threads = new ClientThreads("session-reader", clients, Session::new);
  }

  /** A client's reads. */
  private final class Session implements Runnable {
    private final CairnClient client;
    private long newest;

    Session(CairnClient client) {
      this.client = client;
    }

    @Override
    public void run() {
      newest = Math.max(newest, client.put(key, new byte[0]));
      for (int i = 0; i < READS_AFTER_A_WRITE; i++) {
        VersionedValue found = client.get(key, ConsistencyLevel.SESSION);
        check(found, newest);
        newest = found == null ? newest : found.version();
      }
    }
  }

  private void check(@Nullable VersionedValue found, long newest) {
    if ((found == null || found.version() < newest) && violations.size() < MAX_VIOLATIONS) {
      violations.add("a session that had seen version " + newest + " read " + found);
    }
  }

  /** Ends the threads. Returns what was wrong. */
  List<String> stop() throws InterruptedException {
    threads.stop();
    return List.copyOf(violations);
  }
}
