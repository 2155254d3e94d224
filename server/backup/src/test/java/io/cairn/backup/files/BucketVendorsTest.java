package io.cairn.backup.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.cairn.backup.files.FakeBucket.Conditions;
import io.cairn.backup.files.FakeBucket.Quirk;
import io.cairn.backup.files.RefusingBucket.Manner;
import io.cairn.node.tls.TestCertificate;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ServerSocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import software.amazon.awssdk.services.s3.S3Client;

/** Services that differ from Amazon's, and the settings for them. */
@Isolated("sets the system properties of the SDK")
class BucketVendorsTest {

  private static final String RUN = "20261226T074500.123Z-3fa91c0b";

  private final Map<String, String> environment = new HashMap<>(FakeBucket.CREDENTIALS);
  private Path config;

  @BeforeEach
  void useOwnProfile(@TempDir Path folder) {
    config = folder.resolve("config");
    System.setProperty("aws.configFile", config.toString());
    System.setProperty("aws.profile", "shop");
  }

  @AfterEach
  void forgetProfile() {
    System.clearProperty("aws.configFile");
    System.clearProperty("aws.profile");
  }

  @ParameterizedTest
  @EnumSource
  void aLockedBucketTakesEachFileOnce(Conditions conditions) throws IOException {
    try (FakeBucket bucket = new FakeBucket(conditions);
        Target target = Target.open(bucket.address(), environment)) {
      for (int part = 1; part <= 2; part++) {
        String name = Run.partName(RUN, part);
        target.create(name, new byte[] {1});
        assertThatThrownBy(() -> target.create(name, new byte[] {2}))
            .isInstanceOf(FileAlreadyExistsException.class);
        assertThat(target.read(name)).containsExactly(1);
      }
    }
  }

  @ParameterizedTest
  @MethodSource
  void aLongRunIsWrittenAndCheckedInADirectoryBucket(Set<Quirk> quirks) throws IOException {
    try (FakeBucket bucket = new FakeBucket(Conditions.IGNORED);
        Target target = Target.open(bucket.address(), environment)) {
      bucket.listWith(quirks);
      RunWriter run = RunWriter.begin(target, 0);
      run.flush(RunWriter.NO_CURSOR);
      String part = Run.partName(run.name(), 1);
      for (int file = 0; file < 5000; file++) { // these sort after the part
        bucket.objects().put(run.name() + "/x" + file, new byte[0]);
      }
      assertThat(target.list(run.name(), part, 2).keySet())
          .containsExactly(run.name() + "/x0", run.name() + "/x1");
      assertThatThrownBy(() -> target.create(part, new byte[1]))
          .isInstanceOf(FileAlreadyExistsException.class);
      run.checkInTurn();
      run.checkInTurn();
      bucket.objects().remove(part);
      assertThatThrownBy(run::checkInTurn).hasMessageContaining("is missing");
    }
  }

  static Stream<Set<Quirk>> aLongRunIsWrittenAndCheckedInADirectoryBucket() {
    return Stream.concat(Stream.of(Quirk.values()).map(Set::of), Stream.of(Set.of(Quirk.values())));
  }

  @Test
  void theRegionComesFromAddressEnvironmentOrProfile() throws IOException {
    try (FakeBucket bucket = new FakeBucket(Conditions.HONOURED)) {
      assertThat(signature(bucket, "")).contains("/us-east-1/");
      Files.writeString(config, "[default]\nregion = other\n[profile shop]\nregion = cellar\n");
      environment.put("AWS_REGION", "");
      assertThat(signature(bucket, "")).contains("/cellar/");
      environment.put("AWS_REGION", "attic");
      assertThat(signature(bucket, "")).contains("/attic/");
      assertThat(signature(bucket, "&region=roof")).contains("/roof/");

      Files.writeString(config, "[profile shop\n");
      assertThatThrownBy(() -> signature(bucket, ""))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("profiles cannot be read");
    }
  }

  @Test
  void aPrivateAuthorityIsTrustedIfItIsNamed() throws Exception {
    TestCertificate authority = TestCertificate.authority("shop");
    Path pem = config.resolveSibling("ca.pem");
    try (FakeBucket bucket = FakeBucket.withTls(authority.sign("bucket"))) {
      assertThatThrownBy(() -> signature(bucket, "")).hasMessageContaining("ca=FILE");
      assertThatThrownBy(() -> signature(bucket, "&ca=" + pem)).hasMessageContaining("is missing");
      Files.writeString(pem, "");
      assertThatThrownBy(() -> signature(bucket, "&ca=" + pem)).hasMessageContaining("no PEM file");
      Files.writeString(pem, TestCertificate.authority("other").pem());
      assertThatThrownBy(() -> signature(bucket, "&ca=" + pem)).hasMessageContaining("ca=FILE");

      Files.writeString(pem, Files.readString(pem) + authority.pem());
      assertThat(signature(bucket, "&ca=" + pem)).isNotEmpty();
      Files.writeString(config, "[profile shop]\nca_bundle = " + pem);
      assertThat(signature(bucket, "")).isNotEmpty();
      Files.delete(config);
      environment.put("AWS_CA_BUNDLE", pem.toString());
      assertThat(signature(bucket, "")).isNotEmpty();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"AT_ONCE", "AFTER_CONTINUE"})
  void anEarlyRefusalIsReadOverTls(Manner manner) throws Exception {
    TestCertificate authority = TestCertificate.authority("shop");
    Path pem = Files.writeString(config.resolveSibling("ca.pem"), authority.pem());
    ServerSocketFactory sockets = FakeBucket.tls(authority.sign("bucket")).getServerSocketFactory();
    try (RefusingBucket bucket = new RefusingBucket(sockets, manner, 403, "AccessDenied");
        Target target = Target.open(bucket.address() + "&ca=" + pem, environment)) {
      assertThatThrownBy(() -> target.create(Run.partName(RUN, 1), new byte[8 << 20]))
          .hasMessageContaining("cannot be written: AccessDenied");
    }
  }

  @Test
  void javasProxySettingsApply() throws IOException {
    try (FakeBucket bucket = new FakeBucket(Conditions.HONOURED);
        FakeBucket proxy = new FakeBucket(Conditions.HONOURED)) {
      Map<String, String> settings =
          Map.of(
              "http.proxyHost", "127.0.0.1",
              "http.proxyPort", proxy.address().replaceFirst(".*:(\\d+).*", "$1"),
              "http.nonProxyHosts", "");
      Properties before = (Properties) System.getProperties().clone();
      settings.forEach(System::setProperty);
      try (Target target = Target.open(bucket.address(), environment)) {
        target.create(Run.partName(RUN, 1), new byte[1]);
      } finally {
        System.setProperties(before);
      }

      assertThat(proxy.objects()).hasSize(1);
      assertThat(bucket.objects()).isEmpty();
    }
  }

  private String signature(FakeBucket bucket, String options) throws IOException {
    try (Target target = Target.open(bucket.address() + options, environment)) {
      assertThat(target.list()).isEmpty();
      return bucket.lastSignature();
    }
  }

  @Test
  void theBucketIsInThePathOrInTheHost() throws IOException {
    assertThat(url("")).isEqualTo("http://localhost/backups/a");
    assertThat(url("&style=virtual")).isEqualTo("http://backups.localhost/a");
    Files.writeString(config, "[profile shop]\ns3 =\n  addressing_style = virtual\n");
    assertThat(url("")).isEqualTo("http://backups.localhost/a");
    assertThat(url("&style=path")).isEqualTo("http://localhost/backups/a");
    assertThatThrownBy(() -> url("&style=dns")).isInstanceOf(BadAddressException.class);
  }

  /** Sends nothing, because not every machine resolves the names below localhost. */
  private String url(String options) throws IOException {
    BucketAddress address = BucketAddress.parse("s3://backups?endpoint=http://localhost" + options);
    try (S3Client s3 = new BucketClient(address, environment).build()) {
      return s3.utilities().getUrl(url -> url.bucket("backups").key("a")).toString();
    }
  }
}
