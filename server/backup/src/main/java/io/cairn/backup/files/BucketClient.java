package io.cairn.backup.files;

import com.google.common.base.Throwables;
import java.io.IOException;
import java.io.InputStream;
import java.net.ProxySelector;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.apache.hc.client5.http.impl.routing.SystemDefaultRoutePlanner;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.http.apache5.ProxyConfiguration;
import software.amazon.awssdk.profiles.Profile;
import software.amazon.awssdk.profiles.ProfileFile;
import software.amazon.awssdk.profiles.ProfileFileSystemSetting;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.S3Exception;

/**
 * Builds the AWS SDK's S3 client for a {@code BucketTarget}. Each setting comes from the bucket's
 * address, then the environment, then the profile in {@code ~/.aws}, then the defaults of the SDK.
 */
final class BucketClient {

  private static final int ATTEMPTS = 10;
  private static final int CONFLICT = 409;
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  private final BucketAddress address;
  private final Map<String, String> environment;
  private final Map<String, String> profile;

  BucketClient(BucketAddress address, Map<String, String> environment) throws IOException {
    this.address = address;
    this.environment = environment;
    String name = ProfileFileSystemSetting.AWS_PROFILE.getStringValueOrThrow();
    try {
      profile =
          ProfileFile.defaultProfileFile().profile(name).map(Profile::properties).orElse(Map.of());
    } catch (IllegalArgumentException | IllegalStateException malformed) {
      throw new IOException(
          "The AWS profiles cannot be read: " + malformed.getMessage(), malformed);
    }
  }

  S3Client build() throws IOException {
    URI endpoint = address.endpoint();
    boolean isAmazon = endpoint == null;
    boolean isPathStyle =
        setting("style", "s3.addressing_style")
            .filter(style -> !style.equals("auto"))
            .map("path"::equals)
            .orElse(!isAmazon);
    S3ClientBuilder builder =
        S3Client.builder()
            .defaultsMode(DefaultsMode.STANDARD)
            .httpClientBuilder(http())
            .serviceConfiguration(service ->
                service.pathStyleAccessEnabled(isPathStyle).chunkedEncodingEnabled(isAmazon))
            .overrideConfiguration(configuration ->
                configuration.retryStrategy(retries()).addExecutionInterceptor(new WholeLists()));
    if (endpoint != null) {
      // Other vendors lack trailing checksums, and the region of an EC2 machine is not theirs.
      builder
          .endpointOverride(endpoint)
          .region(Region.US_EAST_1)
          .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
          .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED);
    }
    setting("region", "region", "AWS_REGION", "AWS_DEFAULT_REGION")
        .map(Region::of)
        .ifPresent(builder::region);
    String id = variable("AWS_ACCESS_KEY_ID");
    String secret = variable("AWS_SECRET_ACCESS_KEY");
    String token = variable("AWS_SESSION_TOKEN");
    if (!id.isBlank() && !secret.isBlank()) {
      builder.credentialsProvider(
          StaticCredentialsProvider.create(
              token.isBlank()
                  ? AwsBasicCredentials.create(id, secret)
                  : AwsSessionCredentials.create(id, secret, token)));
    }
    return builder.build();
  }

  private Optional<String> setting(String option, String property, String... variables) {
    List<String> values = new ArrayList<>();
    values.add(address.options().getOrDefault(option, ""));
    Stream.of(variables).map(this::variable).forEach(values::add);
    values.add(profile.getOrDefault(property, ""));
    return values.stream().filter(value -> !value.isBlank()).findFirst();
  }

  private String variable(String name) {
    return environment.getOrDefault(name, "");
  }

  private SdkHttpClient.Builder<Apache5HttpClient.Builder> http() throws IOException {
    URI endpoint = address.endpoint();
    boolean isRemote = endpoint == null || !LOOPBACK.contains(endpoint.getHost());
    ProxyConfiguration proxy =
        ProxyConfiguration.builder()
            .useEnvironmentVariableValues(isRemote)
            .useSystemPropertyValues(isRemote)
            .build();
    Apache5HttpClient.Builder http = Apache5HttpClient.builder().proxyConfiguration(proxy);
    if (proxy.host()
        == null) { // the SDK does not read all of Java's settings, such as https.proxyHost
      http.httpRoutePlanner(new SystemDefaultRoutePlanner(ProxySelector.getDefault()));
    }
    Optional<String> authorities = setting("ca", "ca_bundle", "AWS_CA_BUNDLE");
    boolean isTls = endpoint == null || endpoint.getScheme().equals("https");
    if (authorities.isPresent() && isTls) {
      TrustManager[] trust = trustAlso(Path.of(authorities.get()));
      http.tlsTrustManagersProvider(() -> trust);
    }
    return defaults -> new BrokenPuts(http.buildWithDefaults(defaults));
  }

  /**
   * Adds trusted CAs. Java's own stay trusted, because the file may have been named for another
   * tool.
   */
  private static TrustManager[] trustAlso(Path file) throws IOException {
    if (!Files.isReadable(file) || Files.isDirectory(file)) {
      throw new IOException("The bucket's authority " + file + " is missing or cannot be read");
    }
    try (InputStream in = Files.newInputStream(file)) {
      List<Certificate> all =
          new ArrayList<>(CertificateFactory.getInstance("X.509").generateCertificates(in));
      if (all.isEmpty()) {
        throw new CertificateException("empty file");
      }
      all.addAll(List.of(((X509TrustManager) trust(null)[0]).getAcceptedIssuers()));
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (Certificate authority : all) {
        store.setCertificateEntry(Integer.toString(store.size()), authority);
      }
      return trust(store);
    } catch (GeneralSecurityException unfit) {
      throw new IOException(
          "The bucket's authority " + file + " is no PEM file of certificates", unfit);
    }
  }

  private static TrustManager[] trust(@Nullable KeyStore store) throws GeneralSecurityException {
    TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
    factory.init(store);
    return factory.getTrustManagers();
  }

  /**
   * Also retries HTTP 409 (conflict), which means that an earlier attempt of the same write is
   * still under way.
   */
  private static RetryStrategy retries() {
    BackoffStrategy backoff =
        BackoffStrategy.exponentialDelay(Duration.ofMillis(50), Duration.ofSeconds(5));
    return AwsRetryStrategy.standardRetryStrategy().toBuilder()
        .maxAttempts(ATTEMPTS)
        .backoffStrategy(backoff)
        .throttlingBackoffStrategy(backoff)
        .circuitBreakerEnabled(false)
        .doNotRetryWhen(attempt -> isUntrusted(attempt.failure()))
        .retryOnException(e -> e instanceof S3Exception s3 && s3.statusCode() == CONFLICT)
        .build();
  }

  /** True if the service's certificate was refused. */
  static boolean isUntrusted(Throwable failure) {
    return Throwables.getCausalChain(failure).stream()
        .anyMatch(CertificateException.class::isInstance);
  }
}
