package io.cairn.backup.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;

/**
 * Makes the SDK repeat a request whose answer broke off. The JDK's HTTP client reports that as the
 * end of the answer, so a sound file would look truncated, and a list could look empty.
 */
final class WholeAnswers implements ExecutionInterceptor {

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    byte[] body;
    try (InputStream in = context.responseBody().orElseGet(InputStream::nullInputStream)) {
      body = in.readAllBytes();
    } catch (IOException broken) {
      throw RetryableException.create("The answer broke off: " + broken.getMessage(), broken);
    }
    long announced =
        context
            .httpResponse()
            .firstMatchingHeader("Content-Length")
            .map(Long::parseLong)
            .orElse(0L);
    boolean isList =
        context.request() instanceof ListObjectsV2Request && context.httpResponse().isSuccessful();
    if (body.length < announced || (isList && !endsList(body))) {
      throw RetryableException.create("The answer broke off after " + body.length + " bytes");
    }
    return context.responseBody().map(read -> new ByteArrayInputStream(body));
  }

  /** A list may come without a length. */
  private static boolean endsList(byte[] body) {
    return new String(body, StandardCharsets.UTF_8).stripTrailing().endsWith("Result>");
  }
}
