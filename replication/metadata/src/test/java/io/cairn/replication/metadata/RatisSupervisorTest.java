package io.cairn.replication.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.replication.core.TestPorts;
import io.cairn.replication.core.metadata.ClusterMetadata;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.protocol.Message;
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
    RatisOptions.Peer self = new RatisOptions.Peer(1, "127.0.0.1", TestPorts.take(1).get(0));
    RatisOptions options = RatisOptions.of(self, List.of(), "test", directory);
    return new RatisSupervisor(options, failure -> false, new AtomicLong(), owner);
  }

  /** Ratis would log a NullPointerException as an error. */
  @Test
  void aJoiningMemberSendsNothingToALeaderWhoseAddressItLacks() throws Exception {
    try (RatisSupervisor supervisor = supervisor()) {
      supervisor.start(true);
      RatisMember joining = Objects.requireNonNull(supervisor.memberOrNull());

      assertThatThrownBy(() -> joining.send(1, RatisSettings.peerId(2), Message.EMPTY).join())
          .cause()
          .isInstanceOf(IOException.class)
          .hasMessageContaining("node 2");
    }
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
