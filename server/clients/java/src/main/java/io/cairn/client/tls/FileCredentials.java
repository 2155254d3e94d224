package io.cairn.client.tls;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.cairn.api.GrpcProviders;
import io.cairn.api.TokenCredentials;
import io.cairn.api.Tokens;
import io.grpc.Attributes;
import io.grpc.ChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * A client's credentials from files, which each new connection reads again. Only the first reading
 * throws: {@link UncheckedIOException} for a file that cannot be read, and {@link
 * IllegalArgumentException} for one that cannot be used.
 */
public final class FileCredentials {

  private FileCredentials() {}

  /**
   * Returns TLS credentials from PEM files.
   *
   * @param authorities the trusted CA certificates; null for those of the JDK
   * @param certificate the client's certificate for mTLS; null for none
   */
  public static ChannelCredentials tls(
      @Nullable Path authorities, @Nullable Path certificate, @Nullable Path key) {
    GrpcProviders.complete();
    if ((certificate == null) != (key == null)) {
      throw new IllegalArgumentException("A certificate and its key must be given together.");
    }
    CredentialFile caFile = fileOrNull(authorities);
    CredentialFile certificateFile = fileOrNull(certificate);
    CredentialFile keyFile = fileOrNull(key);
    return NettySslContextChannelCredentials.create(
        new CurrentContext(
            new Newest<>(
                () -> context(caFile, certificateFile, keyFile),
                caFile,
                certificateFile,
                keyFile)));
  }

  private static @Nullable CredentialFile fileOrNull(@Nullable Path path) {
    if (path != null && path.toString().contains("-----BEGIN")) { // other errors quote the path
      throw new IllegalArgumentException(
          "A TLS setting must be the path of a file, not its contents.");
    }
    return path == null ? null : new CredentialFile(path, "The TLS file " + path);
  }

  private static SslContext context(
      @Nullable CredentialFile caFile,
      @Nullable CredentialFile certificateFile,
      @Nullable CredentialFile keyFile) {
    SslContextBuilder builder = GrpcSslContexts.forClient();
    if (caFile != null) {
      List<X509Certificate> authorities = caFile.parse(Pem::certificates);
      builder.trustManager(authorities);
    }
    if (certificateFile != null && keyFile != null) {
      List<X509Certificate> chain = certificateFile.parse(Pem::certificates);
      PrivateKey key = keyFile.parse(file -> Pem.key(file, chain.getFirst(), "the certificate"));
      builder.keyManager(key, chain);
    }
    try {
      return builder.build();
    } catch (SSLException unusable) {
      throw new IllegalArgumentException(
          "The TLS files cannot be used: " + Handshakes.rootMessage(unusable) + ".", unusable);
    }
  }

  /** Adds the token in a file. On an open connection, new calls see a new token within a second. */
  @SuppressWarnings("deprecation") // older Guava for Android has no overload with a Duration
  public static ChannelCredentials withToken(
      ChannelCredentials credentials, Path path, boolean insecure) {
    CredentialFile file = new CredentialFile(path, "The token file");
    Newest<String> header =
        new Newest<>(() -> file.parse(contents -> Tokens.header(Pem.text(contents))), file);
    LoadingCache<Attributes, String> byConnection =
        CacheBuilder.newBuilder()
            .weakKeys()
            .expireAfterWrite(1, TimeUnit.SECONDS)
            .build(CacheLoader.from(header::get));
    return new TokenCredentials(byConnection::getUnchecked, insecure).addTo(credentials);
  }

  /**
   * A value that is parsed again when its files have changed. If the new contents cannot be used,
   * it logs a warning and keeps the previous value. Thread-safe.
   */
  private static final class Newest<T> implements Supplier<T> {
    private final Supplier<T> parser;
    private final List<CredentialFile> files;
    private T value;
    private boolean isStale;
    private @Nullable String warning;

    Newest(Supplier<T> parser, @Nullable CredentialFile... files) {
      this.parser = parser;
      this.files = Stream.of(files).filter(Objects::nonNull).toList();
      value = parser.get();
    }

    @Override
    public synchronized T get() {
      try {
        files.forEach(file -> isStale |= file.readAgain());
        if (isStale) {
          isStale = false;
          value = parser.get();
          warning = null;
        }
      } catch (IllegalArgumentException | UncheckedIOException unusable) {
        if (!Objects.equals(unusable.getMessage(), warning)) {
          warning = unusable.getMessage();
          LoggerFactory.getLogger(FileCredentials.class)
              .warn("{} The client continues with what it read before.", warning);
        }
      }
      return value;
    }
  }
}
