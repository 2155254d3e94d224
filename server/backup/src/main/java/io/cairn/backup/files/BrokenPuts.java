package io.cairn.backup.files;

import com.google.common.io.CountingInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpRequest;

/**
 * Recovers the error of a service that answers {@code 100 Continue} and then closes the connection
 * while the content arrives, as a full bucket behind a proxy does. The HTTP client reports only the
 * broken pipe, so the request is sent again without its content. That request can store nothing,
 * because it is shorter than its Content-Length.
 */
record BrokenPuts(SdkHttpClient http) implements SdkHttpClient {
  private static final long WAIT_SECONDS = 3;

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    SdkHttpRequest head = request.httpRequest();
    long length = head.firstMatchingHeader("Content-Length").map(Long::parseLong).orElse(0L);
    ContentStreamProvider content = request.contentStreamProvider().orElse(null);
    if (content == null || length == 0) {
      return http.prepareRequest(request);
    }
    CountingInputStream sent = new CountingInputStream(content.newStream());
    ExecutableHttpRequest put = prepare(head, sent);
    return new ExecutableHttpRequest() {
      @Override
      public HttpExecuteResponse call() throws IOException {
        try {
          return put.call();
        } catch (IOException broken) {
          if (sent.getCount() == 0 || sent.getCount() == length) {
            throw broken;
          }
          return refusalOf(head, broken);
        }
      }

      @Override
      public void abort() {
        put.abort();
      }
    };
  }

  /** Throws the put's failure unless the service refuses the request again. */
  private HttpExecuteResponse refusalOf(SdkHttpRequest head, IOException broken)
      throws IOException {
    // On a reused connection, the next request would be taken for the missing content.
    SdkHttpRequest last = head.toBuilder().putHeader("Connection", "close").build();
    ExecutableHttpRequest probe = prepare(last, InputStream.nullInputStream());
    CompletableFuture.delayedExecutor(WAIT_SECONDS, TimeUnit.SECONDS).execute(probe::abort);
    try {
      HttpExecuteResponse answer = probe.call();
      if (!answer.httpResponse().isSuccessful()) {
        return answer;
      }
    } catch (IOException | RuntimeException unanswered) {
      broken.addSuppressed(unanswered);
    }
    throw broken;
  }

  private ExecutableHttpRequest prepare(SdkHttpRequest head, InputStream content) {
    return http.prepareRequest(
        HttpExecuteRequest.builder().request(head).contentStreamProvider(() -> content).build());
  }

  @Override
  public void close() {
    http.close();
  }
}
