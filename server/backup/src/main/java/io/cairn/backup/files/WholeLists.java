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
 * Makes the SDK retry a list whose response broke off. A list may come without a length, so the
 * HTTP client cannot notice that, and the SDK takes a response without a body for an empty list.
 */
final class WholeLists implements ExecutionInterceptor {

  @Override
  public Optional<InputStream> modifyHttpResponseContent(
      Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
    if (!(context.request() instanceof ListObjectsV2Request)
        || !context.httpResponse().isSuccessful()) {
      return context.responseBody();
    }
    try (InputStream in = context.responseBody().orElseGet(InputStream::nullInputStream)) {
      byte[] body = in.readAllBytes();
      if (!new String(body, StandardCharsets.UTF_8).stripTrailing().endsWith("Result>")) {
        throw RetryableException.create("The list broke off after " + body.length + " bytes");
      }
      return Optional.of(new ByteArrayInputStream(body));
    } catch (IOException broken) {
      throw RetryableException.create("The list broke off: " + broken.getMessage(), broken);
    }
  }
}
