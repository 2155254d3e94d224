package io.cairn.cli.shell;

import io.cairn.api.Tokens;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options for connections to nodes with TLS or users. The names of the environment variables
 * contain CLIENT, to distinguish them from the node's settings tls.certificate and tls.key.
 */
final class TlsOptions {

  @Option(
      names = "--tls-ca",
      order = 92,
      paramLabel = "FILE",
      description =
          "Use TLS, and trust nodes whose certificate is signed by one in this file, PEM. Default:"
              + " $CAIRN_CLIENT_TLS_CA, else no TLS.")
  @Nullable String ca;

  @Option(
      names = "--tls-certificate",
      order = 93,
      paramLabel = "FILE",
      description =
          "The certificate to show to the node, PEM. Default: $CAIRN_CLIENT_TLS_CERTIFICATE, else none.")
  @Nullable String certificate;

  @Option(
      names = "--tls-key",
      order = 94,
      paramLabel = "FILE",
      description = "Its private key, PEM (PKCS#8). Default: $CAIRN_CLIENT_TLS_KEY, else none.")
  @Nullable String key;

  @Option(
      names = "--token-file",
      order = 95,
      paramLabel = "FILE",
      description =
          "The file with the token of a user, for nodes with an access file. Default:"
              + " $CAIRN_CLIENT_TOKEN_FILE, else none.")
  @Nullable String tokenFile;

  /** The token as it was read, because the file may be a pipe. */
  private @Nullable String token;

  /**
   * Returns the credentials given by the options and the environment.
   *
   * @throws CliException if they do not fit together or a file cannot be read
   */
  synchronized ChannelCredentials credentials(Map<String, String> environment) {
    String file = given(tokenFile, environment, "CAIRN_CLIENT_TOKEN_FILE");
    if (file.isEmpty()) {
      return tls(environment);
    }
    if (token == null) {
      token = readToken(file);
    }
    try {
      return Tokens.add(tls(environment), token);
    } catch (IllegalArgumentException e) {
      throw CliException.usage("The token file holds no token. " + e.getMessage());
    }
  }

  /** A failure does not name the file: its name may be the token, given by mistake. */
  private static String readToken(String file) {
    try (InputStream in = new FileInputStream(file)) {
      byte[] bytes = in.readNBytes(4_096);
      boolean isUtf16 = bytes.length > 1 && (bytes[0] & bytes[1] & 0xfe) == 0xfe;
      return new String(bytes, isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw CliException.usage(
          "The file of --token-file or CAIRN_CLIENT_TOKEN_FILE does not exist or cannot be read.");
    }
  }

  private ChannelCredentials tls(Map<String, String> environment) {
    String trusted = given(ca, environment, "CAIRN_CLIENT_TLS_CA");
    String shown = given(certificate, environment, "CAIRN_CLIENT_TLS_CERTIFICATE");
    String secret = given(key, environment, "CAIRN_CLIENT_TLS_KEY");
    if (shown.isEmpty() != secret.isEmpty()) {
      throw CliException.usage("--tls-certificate and --tls-key must be given together.");
    }
    if (trusted.isEmpty() && !shown.isEmpty()) {
      throw CliException.usage("--tls-certificate needs --tls-ca, which turns TLS on.");
    }
    if (trusted.isEmpty()) {
      return InsecureChannelCredentials.create();
    }
    try {
      TlsChannelCredentials.Builder tls =
          TlsChannelCredentials.newBuilder().trustManager(new File(trusted));
      if (!shown.isEmpty()) {
        tls.keyManager(new File(shown), new File(secret));
      }
      return tls.build();
    } catch (IOException e) {
      throw CliException.failed("A TLS file cannot be read: " + e.getMessage() + ".", e);
    }
  }

  private static String given(
      @Nullable String option, Map<String, String> environment, String variable) {
    return option == null ? environment.getOrDefault(variable, "") : option;
  }
}
