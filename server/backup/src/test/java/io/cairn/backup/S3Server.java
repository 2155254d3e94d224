package io.cairn.backup;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * S3Proxy in a process of its own, on loopback. It checks signatures, and keeps objects as files.
 */
final class S3Server implements AutoCloseable {

  /** With these, the SDK looks nowhere else for credentials or a region. */
  static final Map<String, String> ENVIRONMENT =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "test",
          "AWS_SECRET_ACCESS_KEY",
          "secret",
          "AWS_REGION",
          "us-east-1");

  /** The build puts it there. */
  private static final Path JAR = Path.of("target", "s3proxy", "s3proxy.jar");

  private static final Pattern STARTED = Pattern.compile("Started .*127\\.0\\.0\\.1:([1-9]\\d*)}");

  private final Process process;
  private final Path log;

  /**
   * @param buckets has a folder for each bucket
   */
  S3Server(Path folder, Path buckets) throws IOException {
    log = folder.resolve("s3.log");
    Path properties =
        Files.writeString(
            folder.resolve("s3.properties"),
            """
            s3proxy.endpoint=http://127.0.0.1:0
            s3proxy.authorization=aws-v4
            s3proxy.identity=test
            s3proxy.credential=secret
            jclouds.provider=filesystem-nio2
            jclouds.identity=test
            jclouds.credential=secret
            jclouds.filesystem.basedir=%s
            """
                .formatted(buckets));
    process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-jar",
                JAR.toString(),
                "--properties",
                properties.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
  }

  /** Waits until the server listens. */
  int port() throws IOException {
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> !process.isAlive() || STARTED.matcher(Files.readString(log)).find());
    Matcher started = STARTED.matcher(Files.readString(log));
    if (!started.find()) {
      throw new AssertionError(Files.readString(log));
    }
    return Integer.parseInt(started.group(1));
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
