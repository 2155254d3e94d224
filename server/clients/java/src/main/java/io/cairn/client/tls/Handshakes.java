package io.cairn.client.tls;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import io.cairn.api.Printable;
import java.security.cert.CertificateException;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * Explains failed TLS handshakes, at either end. In a reason, "it" is the other end. The JDK and
 * BoringSSL distinguish most failures only by their messages, so an unknown one is quoted.
 */
public final class Handshakes {
  public static final String FAILED = "the TLS handshake failed";

  private record Reason(Pattern signs, String words) {
    Reason(String signs, String words) {
      this(Pattern.compile(signs, Pattern.CASE_INSENSITIVE), words);
    }
  }

  private static final List<Reason> REASONS =
      List.of(
          new Reason("NotSslRecord|WRONG_VERSION_NUMBER|HTTP_REQUEST", "it does not use TLS"),
          new Reason("CertificateExpiredException", "its certificate has ended"),
          new Reason("CertificateNotYetValid", "its certificate is not valid yet"),
          new Reason(
              "No subject alternative|No name matching",
              "its certificate lacks the host name or IP address used to connect to it"),
          new Reason("key ?usage does not", "the key usage of its certificate forbids this role"),
          new Reason(
              "path building failed|signature check failed|does not chain",
              "no trusted authority has signed its certificate, or an intermediate one is missing"),
          new Reason(
              "DID_NOT_RETURN_A_CERTIFICATE|Empty client certificate",
              "it showed no certificate of a trusted authority"),
          new Reason(
              "CERTIFICATE_REQUIRED",
              "it requires a certificate signed by a CA that it trusts (mTLS)"),
          new Reason(
              "alert.*CERTIFICATE_EXPIRED",
              "it refused our certificate, which has expired by its clock"),
          new Reason(
              "alert.*(CERTIFICATE|UNKNOWN_CA)",
              "it refused our certificate; check the authority, hosts, usage and dates"),
          new Reason(
              "NO_COMMON_SIGNATURE|NO_SHARED_CIPHER|UNSUPPORTED_PROTOCOL|alert.*PROTOCOL_VERSION",
              "the two ends share no TLS version, cipher or type of key"),
          // Netty sends this alert for most certificates that it refuses.
          new Reason(
              "alert.*INTERNAL_ERROR",
              "it refused our certificate, or failed; its own message says why"),
          new Reason("ClosedChannel|Connection reset", "it closed the connection"));

  private Handshakes() {}

  /** Returns a clause that explains a failed connection, or null if TLS is not the cause. */
  public static @Nullable String failureOrNull(@Nullable Throwable failed) {
    return failed != null
            && Throwables.getCausalChain(failed).stream().anyMatch(Handshakes::isOfHandshake)
        ? FAILED + ", because " + reason(failed)
        : null;
  }

  /** A write to a connection that has been closed also fails with an SSLException. */
  private static boolean isOfHandshake(Throwable cause) {
    return cause instanceof CertificateException
        || (cause instanceof SSLException
            && !String.valueOf(cause.getMessage()).contains("closed"));
  }

  /** Returns the clause that follows "because". */
  public static String reason(Throwable failed) {
    String causes = Throwables.getCausalChain(failed).toString();
    return REASONS.stream()
        .filter(reason -> reason.signs.matcher(causes).find())
        .map(Reason::words)
        .findFirst()
        .orElseGet(() -> "of this: " + rootMessage(failed));
  }

  /** Returns the message of the deepest cause, on one short line. */
  public static String rootMessage(Throwable failed) {
    Throwable root = Throwables.getRootCause(failed);
    String message = Objects.requireNonNullElse(root.getMessage(), root.toString());
    return Printable.line(Ascii.truncate(message, 300, "..."));
  }
}
