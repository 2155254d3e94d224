package io.cairn.backup.files;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The parts of {@code s3://bucket/prefix?endpoint=URL&region=NAME&style=virtual&ca=FILE}.
 *
 * @param prefix empty, or ends with a slash
 * @param endpoint null for Amazon
 * @param options the other options, by name
 */
record BucketAddress(
    String bucket, String prefix, @Nullable URI endpoint, Map<String, String> options) {

  private static final Pattern FORM = Pattern.compile("s3://([\\w.-]+)(/[^?]*)?(?:\\?(.*))?");

  static BucketAddress parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      throw new BadAddressException("'" + text + "' does not have the form s3://BUCKET/PREFIX.");
    }
    URI endpoint = null;
    Map<String, String> options = new HashMap<>();
    String query = parts.group(3) == null ? "" : parts.group(3);
    for (String option : Splitter.on('&').omitEmptyStrings().split(query)) {
      String value = option.substring(option.indexOf('=') + 1);
      if (option.startsWith("endpoint=")) {
        endpoint = endpoint(value);
      } else if (option.matches("region=[\\w-]+|style=(path|virtual)|ca=.+")) {
        options.put(option.substring(0, option.indexOf('=')), value);
      } else {
        throw new BadAddressException(
            "'"
                + option
                + "' is no option of a bucket: there are endpoint=URL, region=NAME,"
                + " style=path, style=virtual and ca=FILE.");
      }
    }
    String path = parts.group(2) == null ? "" : CharMatcher.is('/').trimFrom(parts.group(2));
    return new BucketAddress(parts.group(1), path.isEmpty() ? "" : path + "/", endpoint, options);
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
