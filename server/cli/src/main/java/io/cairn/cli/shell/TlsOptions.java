package io.cairn.cli.shell;

import io.cairn.client.tls.FileCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import java.io.UncheckedIOException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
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
          "Use TLS, and trust the certificate authorities in this PEM file. Default:"
              + " $CAIRN_CLIENT_TLS_CA, else no TLS.")
  @Nullable String ca;

  @Option(
      names = "--tls-certificate",
      order = 93,
      paramLabel = "FILE",
      description =
          "Client certificate for mTLS, PEM. Default: $CAIRN_CLIENT_TLS_CERTIFICATE, else none.")
  @Nullable String certificate;

  @Option(
      names = "--tls-key",
      order = 94,
      paramLabel = "FILE",
      description =
          "Private key of the client certificate, PEM. Default: $CAIRN_CLIENT_TLS_KEY, else none.")
  @Nullable String key;

  @Option(
      names = "--token-file",
      order = 95,
      paramLabel = "FILE",
      description =
          "File with a user's token, for nodes with an access file. Default:"
              + " $CAIRN_CLIENT_TOKEN_FILE, else none.")
  @Nullable String tokenFile;

  @Option(
      names = "--insecure",
      order = 96,
      description =
          "Send the token without TLS, also to other machines. Default: $CAIRN_CLIENT_INSECURE,"
              + " else false.")
  boolean insecure;

  /** Made only once, because a file may be a pipe. */
  private @Nullable ChannelCredentials credentials;

  /**
   * Returns the credentials given by the options and the environment.
   *
   * @throws CliException if they do not fit together or a file cannot be read
   */
  synchronized ChannelCredentials credentials(Map<String, String> environment) {
    if (credentials == null) {
      String file = given(tokenFile, environment, "CAIRN_CLIENT_TOKEN_FILE");
      boolean inClear = insecure || Boolean.parseBoolean(environment.get("CAIRN_CLIENT_INSECURE"));
      credentials = file.isEmpty() ? tls(environment) : withToken(tls(environment), file, inClear);
    }
    return credentials;
  }

  /** A failure does not name the file: its name may be the token, given by mistake. */
  private static ChannelCredentials withToken(
      ChannelCredentials tls, String file, boolean insecure) {
    try {
      return FileCredentials.withToken(tls, Path.of(file), insecure);
    } catch (UncheckedIOException | InvalidPathException e) {
      throw CliException.usage(
          "The file of --token-file or CAIRN_CLIENT_TOKEN_FILE does not exist or cannot be read.");
    } catch (IllegalArgumentException e) {
      throw CliException.usage("The token file holds no token. " + e.getMessage());
    }
  }

  private ChannelCredentials tls(Map<String, String> environment) {
    String caFile = given(ca, environment, "CAIRN_CLIENT_TLS_CA");
    String certificateFile = given(certificate, environment, "CAIRN_CLIENT_TLS_CERTIFICATE");
    String keyFile = given(key, environment, "CAIRN_CLIENT_TLS_KEY");
    if (certificateFile.isEmpty() != keyFile.isEmpty()) {
      throw CliException.usage("--tls-certificate and --tls-key must be given together.");
    }
    if (caFile.isEmpty() && !certificateFile.isEmpty()) {
      throw CliException.usage("--tls-certificate needs --tls-ca, which turns TLS on.");
    }
    if (caFile.isEmpty()) {
      return InsecureChannelCredentials.create();
    }
    try {
      return certificateFile.isEmpty()
          ? FileCredentials.tls(Path.of(caFile), null, null)
          : FileCredentials.tls(Path.of(caFile), Path.of(certificateFile), Path.of(keyFile));
    } catch (UncheckedIOException e) {
      throw CliException.failed(String.valueOf(e.getMessage()), e);
    } catch (IllegalArgumentException e) {
      throw CliException.usage(String.valueOf(e.getMessage()));
    }
  }

  private static String given(
      @Nullable String option, Map<String, String> environment, String variable) {
    return option == null ? environment.getOrDefault(variable, "") : option;
  }
}
