package io.cairn.spring;

import java.io.IOException;
import java.io.Serializable;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.FileSystems;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.serializer.DefaultSerializer;

/** The content of parts of a cache key whose fields are closed, as those of the JDK are. */
final class ClosedParts {

  /** The scheme, the host and the escapes, whose case a URI ignores. */
  private static final Pattern CASELESS =
      Pattern.compile("^[^:/?#]+:|(?<=^|:)//[^/?#@]*(?![^/?#])|%..");

  private ClosedParts() {}

  /** Returns a text that only equal objects of the part's class share, or null if none is known. */
  static @Nullable String contentOrNull(Object part) {
    if (part instanceof URI uri) {
      URI lower =
          URI.create(
              CASELESS
                  .matcher(uri.toString())
                  .replaceAll(
                      each -> Matcher.quoteReplacement(each.group().toLowerCase(Locale.ROOT))));
      return (lower.equals(uri) ? lower : uri).toString();
    } else if (part instanceof Path path) {
      return path.getFileSystem().equals(FileSystems.getDefault())
          ? path.toString()
          : path.toUri() + " " + path;
    } else if (part instanceof ByteBuffer buffer) {
      byte[] bytes = new byte[buffer.remaining()];
      buffer.duplicate().get(bytes);
      return HexFormat.of().formatHex(bytes);
    } else if (isItsText(part)) {
      return part.toString();
    } else if (part instanceof Serializable) {
      try {
        return HexFormat.of().formatHex(new DefaultSerializer().serializeToByteArray(part));
      } catch (IOException notSerializable) {
        return null;
      }
    }
    return null;
  }

  private static boolean isItsText(Object part) {
    return (part instanceof CharSequence && KeyForms.isOfJdk(part.getClass()))
        || part instanceof Charset
        || part instanceof OptionalInt
        || part instanceof OptionalLong
        || part instanceof OptionalDouble
        || part instanceof Runtime.Version;
  }
}
