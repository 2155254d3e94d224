package io.cairn.node.metrics;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.io.Closer;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.channel.embedded.EmbeddedChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class HttpPortTest {
  private final Closer open = Closer.create();
  private final Semaphore arrived = new Semaphore(0);
  private final Semaphore mayAnswer = new Semaphore(0);
  private HttpPort port;

  @BeforeEach
  void start() throws IOException {
    port =
        new HttpPort(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
            Executors.defaultThreadFactory(),
            exchange -> {
              if (exchange.uri().getPath().equals("/slow")) {
                arrived.release();
                mayAnswer.acquire();
              }
              exchange.answer(200, "text/plain", exchange.uri() + " at " + exchange.hostOrNull());
            });
    port.start();
  }

  @AfterEach
  void stop() throws IOException {
    mayAnswer.release(100);
    port.close();
    open.close();
  }

  private Socket send(String request) throws IOException {
    Socket socket = open.register(new Socket(InetAddress.getLoopbackAddress(), port.port()));
    socket.getOutputStream().write(request.getBytes(UTF_8));
    return socket;
  }

  private static String answerOf(Socket socket) throws IOException {
    return new String(socket.getInputStream().readAllBytes(), UTF_8);
  }

  @Test
  void itAnswersTheRequestsOfCommonProbes() throws IOException {
    assertThat(answerOf(send("GET /a?b HTTP/1.1\r\nX-Host: no\r\nhOST: here:1\r\n\r\n")))
        .startsWith("HTTP/1.1 200 OK\r\n")
        .endsWith("Content-Length: 14\r\nConnection: close\r\n\r\n/a?b at here:1");
    assertThat(answerOf(send("OPTIONS /a HTTP/1.0\n\n"))).endsWith("/a at null");
    assertThat(answerOf(send("HEAD /a HTTP/1.1\r\n\r\n"))).contains(" 200 ").endsWith("\r\n\r\n");
    assertThat(answerOf(send("hello\r\n\r\n"))).startsWith("HTTP/1.1 400");
    assertThat(answerOf(send("GET /% HTTP/1.1\r\n\r\n"))).startsWith("HTTP/1.1 400");
  }

  @Test
  void aCallerThatHasClosedItsSideOrSendsMoreGetsOneAnswer() throws IOException {
    Socket socket = send("GET /a HTTP/1.1\r\n\r\nGET /b HTTP/1.1\r\n\r\n");
    socket.shutdownOutput();

    assertThat(answerOf(socket)).containsOnlyOnce("HTTP/1.1").endsWith("/a at null");
  }

  @Test
  void theHeadersHaveALimitAndOnlyTheHostIsKept() {
    HttpRequest large = decode("a: bc\r\n".repeat(50_000) + "Host: here\r\nHost: there\r\n");

    assertThat(large.headers().size()).isOne();
    assertThat(RequestHead.ofOrNull(large)).extracting(RequestHead::host).isEqualTo("here");
    assertThat(RequestHead.ofOrNull(decode("a: bc\r\n".repeat(60_000)))).isNull();
  }

  private static HttpRequest decode(String headers) {
    EmbeddedChannel channel = new EmbeddedChannel(RequestHead.newCodec());
    channel.writeInbound(Unpooled.copiedBuffer("GET / HTTP/1.1\r\n" + headers + "\r\n", UTF_8));
    return channel.readInbound();
  }

  @Test
  void aBurstIsAnsweredWhileOneConnectionIsFree() throws Exception {
    for (int i = 0; i < 32; i++) {
      send("GET /slow HTTP/1.1\r\n\r\n");
      arrived.acquire();
    }
    List<Socket> burst = new ArrayList<>();
    for (int i = 0; i < 50; i++) {
      burst.add(send("GET /a HTTP/1.1\r\n\r\n"));
    }

    mayAnswer.release();

    for (Socket caller : burst) {
      assertThat(answerOf(caller)).contains(" 200 ");
    }
  }

  @Test
  void unfinishedRequestsNeitherEndARequestNorKeepANewOneOut() throws Exception {
    Socket slow = send("GET /slow HTTP/1.1\r\n\r\n");
    arrived.acquire();
    for (int i = 0; i < 100; i++) {
      send(i % 2 == 0 ? "" : "GET /a HTT");
    }

    assertThat(answerOf(send("GET /a HTTP/1.1\r\n\r\n"))).contains(" 200 ");
    mayAnswer.release();
    assertThat(answerOf(slow)).contains(" 200 ");
  }

  @Test
  void aCallerWaitsWhileAllConnectionsAreInUse() throws Exception {
    List<Socket> callers = new ArrayList<>();
    for (int i = 0; i < 32; i++) {
      callers.add(send("GET /slow HTTP/1.1\r\n\r\n"));
      arrived.acquire();
    }
    callers.add(send("GET /a HTTP/1.1\r\n\r\n"));

    mayAnswer.release(32);

    for (Socket caller : callers) {
      assertThat(answerOf(caller)).contains(" 200 ");
    }
  }
}
