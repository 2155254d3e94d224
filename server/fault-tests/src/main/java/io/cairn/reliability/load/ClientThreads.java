package io.cairn.reliability.load;

import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;

/** A thread for each client, which repeats its work until it is stopped. */
final class ClientThreads {
  private final List<Thread> threads = new ArrayList<>();
  private volatile boolean stopped;

  /**
   * Starts the threads.
   *
   * @param work returns what the thread of a client repeats. A {@link CairnException} ends only one
   *     repetition, because the next one may reach a leader.
   */
  ClientThreads(String name, Clients clients, Function<CairnClient, Runnable> work) {
    for (CairnClient client : clients.all()) {
      Runnable own = work.apply(client);
      Thread thread = new Thread(() -> repeat(own, clients.pace()), name);
      thread.setDaemon(true); // a run that fails does not wait for it
      threads.add(thread);
      thread.start();
    }
  }

  private void repeat(Runnable work, Runnable pace) {
    while (!stopped) {
      pace.run();
      try {
        work.run();
      } catch (CairnException fault) {
        // Expected, because the run injects faults.
      }
    }
  }

  /** Returns when all threads have ended. */
  void stop() throws InterruptedException {
    stopped = true;
    for (Thread thread : threads) {
      thread.join();
    }
  }
}
