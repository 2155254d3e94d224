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

  @Test
  void aRestartThatThrowsIsReportedAsAStop(@TempDir Path directory) throws Exception {
    CompletableFuture<@Nullable Throwable> stopped = new CompletableFuture<>();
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
    try (RatisSupervisor supervisor =
        new RatisSupervisor(options, failure -> false, new AtomicLong(), owner)) {
      supervisor.later(
          () -> {
            throw new IllegalStateException("planted");
          },
          0);
      assertThat(stopped.get(30, TimeUnit.SECONDS)).hasMessage("planted");
    }
  }
}
