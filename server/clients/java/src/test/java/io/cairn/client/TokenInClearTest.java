package io.cairn.client;

import static io.cairn.client.ClientFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.api.Tokens;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A token without TLS. */
class TokenInClearTest {
  /** Stands for another machine's name: the JDK resolves it to 127.0.0.1, without DNS. */
  private static final String REMOTE = "2130706433";

  private final FakeCluster cluster = ClientFixture.cluster(2, 1);

  /** The addresses under which the nodes have received a token. */
  private final Set<String> exposed = ConcurrentHashMap.newKeySet();

  TokenInClearTest() throws IOException {}

  @AfterEach
  void stop() {
    cluster.nodes.forEach(FakeNode::close);
  }

  private String listen(int index, String host) throws IOException {
    ServerInterceptor tap =
        new ServerInterceptor() {
          @Override
          public <Q, A> ServerCall.Listener<Q> interceptCall(
              ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
            if (headers.containsKey(Tokens.HEADER)) {
              exposed.add(String.valueOf(call.getAuthority()));
            }
            return next.startCall(call, headers);
          }
        };
    FakeNode node = cluster.nodes.get(index);
    node.address = host + ":" + node.listen(tap).getPort();
    return node.address;
  }

  private static CairnClientBuilder withToken(String endpoints) {
    return CairnClient.builder().endpoints(endpoints).token("secret");
  }

  @ParameterizedTest
  @ValueSource(strings = {"0.0.0.0", "localhost,node.invalid", "127.0.0.1.invalid", "[::]"})
  void anEndpointBeyondLoopbackIsRefused(String endpoints, @TempDir Path folder)
      throws IOException {
    Path file = Files.writeString(folder.resolve("token"), "secret");
    assertThatThrownBy(withToken(endpoints)::build).hasMessageContaining("insecure");
    assertThatThrownBy(withToken(endpoints).tokenFile(file)::build)
        .hasMessageContaining("insecure");
  }

  @Test
  void loopbackAndTlsNeedNoOption() {
    withToken("LocalHost,127.0.0.1,127.9.9.9,[::1]").build().close();
    withToken("node.invalid").credentials(TlsChannelCredentials.create()).build().close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anAdvertisedAddressGetsTheTokenOnlyWithInsecure(boolean pipelining) throws IOException {
    String leader = listen(0, REMOTE);
    String seed = listen(1, "127.0.0.1");
    CairnClientBuilder builder =
        withToken(seed).pipelining(pipelining).deadline(Duration.ofSeconds(20));
    try (CairnClient client = builder.build()) {
      assertThatThrownBy(() -> client.put(bytes("a"), bytes("1")))
          .isNotInstanceOf(OutcomeUnknownException.class)
          .hasMessageContainingAll(leader, "insecure");
    }
    assertThat(exposed).containsExactly(seed);

    try (CairnClient client = builder.insecure(true).build()) {
      client.put(bytes("a"), bytes("1"));
    }
    assertThat(exposed).contains(leader);
  }
}
