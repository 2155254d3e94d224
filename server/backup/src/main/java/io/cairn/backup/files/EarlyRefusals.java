package io.cairn.backup.files;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.common.io.ByteStreams;
import com.google.common.io.CountingInputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.Socket;
import java.net.URI;
import java.security.GeneralSecurityException;
import java.util.Optional;
import java.util.Scanner;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.http.AbortableInputStream;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.http.urlconnection.ProxyConfiguration;

/**
 * Recovers the error with which a service refuses a put before it has read the content, as a full
 * bucket does. The JDK's HTTP client drops the text of such an answer, or all of it if it was
 * already sending. So this class sends the request's headers again on a plain socket, and reads the
 * answer. That request can store nothing, because its content never follows.
 *
 * @param trust null for Java's own authorities
 */
record EarlyRefusals(SdkHttpClient http, ProxyConfiguration proxy, TrustManager @Nullable [] trust)
    implements SdkHttpClient {
  private static final int WAIT_MILLIS = 3_000;
  private static final int MOST_ANSWER_BYTES = 64 << 10;

  /** An error's status and text. It ends with its XML, its last chunk, or the connection. */
  private static final String REFUSAL =
      "(?s)HTTP/1\\.\\d ([3-5]\\d\\d).*?\r\n\r\n(.*?(?:</Error>|\r\n0\r\n|\\z))";

  private static final String CHUNK_SIZES = "(^|\r\n)\\p{XDigit}+\r\n";

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    SdkHttpRequest head = request.httpRequest();
    long length = head.firstMatchingHeader("Content-Length").map(Long::parseLong).orElse(0L);
    ContentStreamProvider content = request.contentStreamProvider().orElse(null);
    if (content == null || length == 0) {
      return http.prepareRequest(request);
    }
    CountingInputStream sent = new CountingInputStream(content.newStream());
    ExecutableHttpRequest put =
        http.prepareRequest(
            HttpExecuteRequest.builder().request(head).contentStreamProvider(() -> sent).build());
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        try {
          HttpExecuteResponse answer = put.call();
          SdkHttpResponse status = answer.httpResponse();
          return sent.getCount() > 0 || status.isSuccessful()
              ? answer
              : askAgain(head, status.toBuilder()).orElse(answer(status.toBuilder(), ""));
        } catch (IOException | UncheckedIOException broken) {
          boolean wasSending = sent.getCount() > 0 && sent.getCount() < length;
          Optional<HttpExecuteResponse> refusal =
              wasSending ? askAgain(head, SdkHttpResponse.builder()) : Optional.empty();
          return refusal.orElseThrow(() -> new IOException(broken.getMessage(), broken));
        }
      }

      @Override
      public void abort() {
        put.abort();
      }
    };
  }

  /** Returns nothing unless the service refuses the request again. */
  private Optional<HttpExecuteResponse> askAgain(
      SdkHttpRequest head, SdkHttpResponse.Builder refusal) {
    URI uri = head.getUri();
    String query = uri.getRawQuery() == null ? "" : "?" + uri.getRawQuery();
    StringBuilder text = new StringBuilder(head.method() + " " + uri.getRawPath() + query);
    text.append(" HTTP/1.1\r\nConnection: close\r\n");
    head.toBuilder()
        .putHeader("Expect", "100-continue")
        .forEachHeader(
            (name, values) -> text.append(name + ": " + String.join(",", values) + "\r\n"));
    try (Socket plain = new Socket(proxyFor(uri));
        Socket socket = connect(plain, head)) {
      socket.getOutputStream().write((text + "\r\n").getBytes(ISO_8859_1));
      // A scanner takes a failure to read for the end, and so keeps what came before a reset.
      InputStream in = ByteStreams.limit(socket.getInputStream(), MOST_ANSWER_BYTES);
      return new Scanner(in, ISO_8859_1)
          .findAll(REFUSAL)
          .findFirst()
          .map(it -> answer(refusal.statusCode(Integer.parseInt(it.group(1))), it.group(2)));
    } catch (IOException | GeneralSecurityException unanswered) {
      return Optional.empty();
    }
  }

  /** Chooses as the SDK's client does. */
  private Proxy proxyFor(URI uri) {
    return proxy.host() == null || proxy.nonProxyHosts().stream().anyMatch(uri.getHost()::matches)
        ? ProxySelector.getDefault().select(uri).get(0)
        : new Proxy(Proxy.Type.HTTP, new InetSocketAddress(proxy.host(), proxy.port()));
  }

  private Socket connect(Socket plain, SdkHttpRequest head)
      throws IOException, GeneralSecurityException {
    plain.setSoTimeout(WAIT_MILLIS);
    plain.connect(new InetSocketAddress(head.host(), head.port()), WAIT_MILLIS);
    if (head.protocol().equals("http")) {
      return plain;
    }
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust, null);
    SSLSocket secure =
        (SSLSocket) tls.getSocketFactory().createSocket(plain, head.host(), head.port(), true);
    SSLParameters parameters = secure.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secure.setSSLParameters(parameters);
    return secure;
  }

  private static HttpExecuteResponse answer(SdkHttpResponse.Builder status, String text) {
    byte[] body = text.replaceAll(CHUNK_SIZES, "").getBytes(ISO_8859_1);
    return HttpExecuteResponse.builder()
        .response(status.removeHeader("Content-Length").build())
        .responseBody(AbortableInputStream.create(new ByteArrayInputStream(body)))
        .build();
  }

  @Override
  public void close() {
    http.close();
  }
}
