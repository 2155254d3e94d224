package io.cairn.backup.files;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsSessionCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.awscore.retry.AwsRetryStrategy;
import software.amazon.awssdk.core.checksums.RequestChecksumCalculation;
import software.amazon.awssdk.core.checksums.ResponseChecksumValidation;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.S3ClientBuilder;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.S3Object;

/** Backups in a bucket of S3, or of a service with the same protocol. */
final class BucketTarget implements Target {

  private static final int ATTEMPTS = 10;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final Set<String> LOOPBACK = Set.of("localhost", "127.0.0.1", "[::1]");

  private final S3Client s3;
  private final String bucket;
  private final String prefix;

  private BucketTarget(S3Client s3, BucketAddress address) {
    this.s3 = s3;
    this.bucket = address.bucket();
    this.prefix = address.prefix();
  }

  /** Settings come from the address, then the environment, then the defaults of the AWS SDK. */
  static Target open(String text, Map<String, String> environment) throws IOException {
    BucketAddress address = BucketAddress.parse(text, environment);
    UrlConnectionHttpClient.Builder http = UrlConnectionHttpClient.builder();
    S3ClientBuilder builder =
        S3Client.builder()
            .defaultsMode(DefaultsMode.STANDARD)
            .overrideConfiguration(
                configuration ->
                    configuration
                        .retryStrategy(retries())
                        .addExecutionInterceptor(new WholeAnswers()));
    if (!address.region().isEmpty()) {
      builder.region(Region.of(address.region()));
    }
    URI endpoint = address.endpoint();
    if (endpoint != null) {
      // Other vendors lack Amazon's host names, trailing checksums and signed chunks.
      builder
          .endpointOverride(endpoint)
          .forcePathStyle(true)
          .requestChecksumCalculation(RequestChecksumCalculation.WHEN_REQUIRED)
          .responseChecksumValidation(ResponseChecksumValidation.WHEN_REQUIRED)
          .serviceConfiguration(service -> service.chunkedEncodingEnabled(false));
      if (LOOPBACK.contains(endpoint.getHost())) {
        http.proxyConfiguration(
            proxy -> proxy.useEnvironmentVariablesValues(false).useSystemPropertyValues(false));
      }
    }
    String id = environment.getOrDefault("AWS_ACCESS_KEY_ID", "");
    String secret = environment.getOrDefault("AWS_SECRET_ACCESS_KEY", "");
    String token = environment.getOrDefault("AWS_SESSION_TOKEN", "");
    if (!id.isBlank() && !secret.isBlank()) {
      builder.credentialsProvider(
          StaticCredentialsProvider.create(
              token.isBlank()
                  ? AwsBasicCredentials.create(id, secret)
                  : AwsSessionCredentials.create(id, secret, token)));
    }
    try {
      return new BucketTarget(builder.httpClientBuilder(http).build(), address);
    } catch (SdkException failed) {
      throw new IOException(text + " cannot be opened: " + failed.getMessage(), failed);
    }
  }

  /** A conflict means that an earlier attempt of the same write is still under way. */
  private static RetryStrategy retries() {
    BackoffStrategy backoff =
        BackoffStrategy.exponentialDelay(Duration.ofMillis(50), Duration.ofSeconds(5));
    return AwsRetryStrategy.standardRetryStrategy().toBuilder()
        .maxAttempts(ATTEMPTS)
        .backoffStrategy(backoff)
        .throttlingBackoffStrategy(backoff)
        .circuitBreakerEnabled(false)
        .retryOnException(e -> e instanceof S3Exception s3 && s3.statusCode() == CONFLICT)
        .build();
  }

  @Override
  public void create(String name, byte[] content) throws IOException {
    try {
      s3.putObject(
          put -> put.bucket(bucket).key(prefix + name).ifNoneMatch("*"),
          RequestBody.fromContentProvider(
              () -> new ByteArrayInputStream(content), content.length, "application/octet-stream"));
    } catch (SdkException failed) {
      if (!(failed instanceof S3Exception refused && refused.statusCode() == PRECONDITION_FAILED)) {
        throw failure(name, "written", failed);
      }
      // The file is ours if only the answer to an earlier attempt was lost.
      if (!Arrays.equals(read(name), content)) {
        throw new FileAlreadyExistsException(place(name));
      }
    }
  }

  @Override
  public byte[] read(String name) throws IOException {
    try {
      return s3.getObjectAsBytes(get -> get.bucket(bucket).key(prefix + name)).asByteArrayUnsafe();
    } catch (NoSuchKeyException missing) {
      throw new NoSuchFileException(place(name));
    } catch (SdkException failed) {
      throw failure(name, "read", failed);
    }
  }

  @Override
  public Map<String, Long> list() throws IOException {
    Map<String, Long> sizes = new HashMap<>();
    try {
      for (S3Object object :
          s3.listObjectsV2Paginator(list -> list.bucket(bucket).prefix(prefix)).contents()) {
        String name = object.key().substring(prefix.length());
        if (Run.isName(name.split("/", 2)[0])) {
          sizes.put(name, object.size());
        }
      }
    } catch (SdkException failed) {
      throw failure("", "listed", failed);
    }
    return sizes;
  }

  @Override
  public void delete(String name) throws IOException {
    try {
      s3.deleteObject(delete -> delete.bucket(bucket).key(prefix + name));
    } catch (SdkException failed) {
      throw failure(name, "deleted", failed);
    }
  }

  private IOException failure(String name, String verb, SdkException cause) {
    return new IOException(place(name) + " cannot be " + verb + ": " + cause.getMessage(), cause);
  }

  @Override
  public String place(String name) {
    return "s3://" + bucket + "/" + prefix + name;
  }

  @Override
  public void close() {
    s3.close();
  }
}
