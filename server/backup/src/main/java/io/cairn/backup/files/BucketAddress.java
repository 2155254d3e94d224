package io.cairn.backup.files;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of {@code s3://bucket/prefix?endpoint=URL&region=NAME}.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint null for Amazon
 * @param region empty if the SDK must find it
 */
record BucketAddress(String bucket, String prefix, @Nullable URI endpoint, String region) {

  private static final Pattern FORM = Pattern.compile("s3://([\\w.-]+)(/[^?]*)?(?:\\?(.*))?");

  static BucketAddress parse(String text, Map<String, String> environment) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new BadAddressException("'" + text + "' does not have the form s3://BUCKET/PREFIX.");
    }
    URI endpoint = null;
    String region =
        environment.getOrDefault("AWS_REGION", environment.getOrDefault("AWS_DEFAULT_REGION", ""));
    String query = parts.group(3) == null ? "" : parts.group(3);
    for (String option : Splitter.on('&').omitEmptyStrings().split(query)) {
      String value = option.substring(option.indexOf('=') + 1);
      if (option.startsWith("endpoint=")) {
        endpoint = endpoint(value);
      } else if (option.matches("region=[\\w-]+")) {
        region = value;
      } else {
        throw new BadAddressException(
            "'" + option + "' is no option of a bucket: there are endpoint=URL and region=NAME.");
      }
    }
    String path = parts.group(2) == null ? "" : CharMatcher.is('/').trimFrom(parts.group(2));
    return new BucketAddress(
        parts.group(1),
        path.isEmpty() ? "" : path + "/",
        endpoint,
        region.isBlank() ? (endpoint == null ? "" : "us-east-1") : region);
  }

  private static URI endpoint(String text) {
    try {
      URI endpoint = new URI(text);
      if (text.matches("https?://.*") && endpoint.getHost() != null) {
        return endpoint;
      }
    } catch (URISyntaxException malformed) {
      // The same sentence helps.
    }
    throw new BadAddressException(
        "The endpoint '" + text + "' is not a URL such as https://host:9000.");
  }
}
