package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ClientOptionsTest {

  private static long seconds(ClientOptions options, int attempt, int timeouts) {
    return TimeUnit.NANOSECONDS.toSeconds(options.attemptNanos(attempt, timeouts));
  }

  @Test
  void attemptsGetLongerUpToTheRequestTimeout() {
    ClientOptions options = CairnClient.builder().options();

    assertThat(seconds(options, 1, 0)).isEqualTo(1);
    assertThat(seconds(options, 2, 1)).isEqualTo(2);
    assertThat(seconds(options, 5, 4)).isEqualTo(5);
  }

  @Test
  void theLastAttemptHasTheWholeRequestTimeout() {
    assertThat(seconds(ClientFixture.options(1, 10, true), 1, 0)).isEqualTo(5);
    assertThat(seconds(ClientFixture.options(3, 10, true), 2, 1)).isEqualTo(2);
    assertThat(seconds(ClientFixture.options(3, 10, true), 3, 0)).isEqualTo(5);
  }
}
