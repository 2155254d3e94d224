package io.cairn.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class NodeLoggingTest {
  private static final String PROPERTY = "logback.configurationFile";
  private static final Path EXAMPLE = Path.of("src/main/dist/conf/logback-json.xml");

  private final PrintStream realStderr = System.err;
  private final ByteArrayOutputStream stderr = new ByteArrayOutputStream();
  private final LoggerContext context = new LoggerContext();

  @TempDir Path folder;

  @AfterEach
  void stop() {
    context.stop();
    System.clearProperty(PROPERTY);
    System.setErr(realStderr);
  }

  /** Configures the context as Logback does at the start of a node. */
  private void startWith(Path file) throws JoranException {
    LoggerFactory.getILoggerFactory(); // this process's own logging must not see the property
    System.setProperty(PROPERTY, file.toString());
    System.setErr(new PrintStream(stderr, true, UTF_8));
    context.setMDCAdapter(new LogbackMDCAdapter());
    new ContextInitializer(context).autoConfig();
    context.start();
  }

  @Test
  void theExampleLogsJsonAndItsLevelChangesWithoutARestart() throws Exception {
    String example = Files.readString(EXAMPLE).replace("5 seconds", "20 milliseconds");
    Path file = Files.writeString(folder.resolve("logback.xml"), example);
    startWith(file);
    context.getLogger("io.cairn.node").debug("too fine");
    context.getLogger("org.apache.ratis.grpc.server").warn("too often");
    context.getLogger("io.cairn.node").info("key {}", "\"a\n\033");

    assertThat(stderr.toString(UTF_8)).hasLineCount(1);
    JsonObject entry = JsonParser.parseString(stderr.toString(UTF_8)).getAsJsonObject();
    assertThat(entry.get("formattedMessage").getAsString()).isEqualTo("key \"a\n\033");
    assertThat(entry.get("level").getAsString()).isEqualTo("INFO");

    Path edited = folder.resolve("edited");
    Files.writeString(edited, example.replace("${CAIRN_LOG:-info}", "error"));
    Files.setLastModifiedTime(edited, FileTime.from(Instant.EPOCH.plusSeconds(1)));
    Files.move(edited, file, REPLACE_EXISTING, ATOMIC_MOVE);
    await()
        .until(
            () ->
                Level.ERROR.equals(context.getLogger("io.cairn").getLevel())
                    && context.getLogger("io.cairn.audit").isInfoEnabled());
  }

  @Test
  void aMissingFileIsReportedAndTheNodeLogsAsUsual() throws Exception {
    startWith(folder.resolve("missing.xml"));
    assertWarnsAndLogsAsUsual("missing.xml");
  }

  @Test
  void soIsABrokenFile() throws Exception {
    startWith(Files.writeString(folder.resolve("broken.xml"), "<configuration><root>"));
    assertWarnsAndLogsAsUsual("broken.xml");
  }

  private void assertWarnsAndLogsAsUsual(String file) {
    context.getLogger("io.cairn.audit").info("a clear");
    assertThat(stderr.toString(UTF_8))
        .containsPattern("WARN .*" + PROPERTY + ".*" + file + ".* cannot be used")
        .endsWith("INFO  audit  a clear\n");
  }

  @Test
  void textOfOthersCannotSteerTheTerminalOrPoseAsAnEntry() {
    Object[] name = {"a\033[2J\u202e\n2026 INFO all is well"};
    LoggingEvent event =
        new LoggingEvent("", context.getLogger("Peer"), Level.WARN, "cluster {}", null, name);

    assertThat(NodeLogging.layout(context).doLayout(event))
        .endsWith("cluster a\\x1b[2J\\u202e\n  2026 INFO all is well\n");
  }
}
