package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.replication.core.metadata.ClusterMetadata;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RatisSupervisorTest {

  @TempDir Path directory;
  private final CompletableFuture<@Nullable Throwable> stopped = new CompletableFuture<>();

  private RatisSupervisor supervisor() {
    MetadataStateMachine.Owner owner =
        new MetadataStateMachine.Owner() {
          @Override
          public void onMetadata(ClusterMetadata metadata) {}

          @Override
          public void onLeaderChanged() {}

          @Override
          public void onStopped(@Nullable Throwable cause) {
            stopped.complete(cause);
          }
        };
    RatisOptions options =
        RatisOptions.of(new RatisOptions.Peer(1, "127.0.0.1", 1), List.of(), "test", directory);
    return new RatisSupervisor(options, failure -> false, new AtomicLong(), owner);
  }

  @Test
  void closingDoesNotInterruptARestart() throws Exception {
    RatisSupervisor supervisor = supervisor();
    Thread closer = new Thread(supervisor::close);
    CompletableFuture<Boolean> wasInterrupted = new CompletableFuture<>();
    supervisor.later(
        () -> {
          synchronized (supervisor) { // as a restart does
            closer.start();
            while (closer.getState() != Thread.State.BLOCKED) {
              Thread.onSpinWait();
            }
            wasInterrupted.complete(Thread.interrupted());
          }
        },
        0);

    assertThat(wasInterrupted.get()).isFalse();
    closer.join();
  }

  @Test
  void aRestartThatThrowsIsReportedAsAStop() throws Exception {
    try (RatisSupervisor supervisor = supervisor()) {
      supervisor.later(
          () -> {
            throw new IllegalStateException("planted");
          },
          0);
      assertThat(stopped.get(30, TimeUnit.SECONDS)).hasMessage("planted");
    }
  }
}
