package io.cairn.cli.node;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.classic.util.ContextInitializer;
import ch.qos.logback.classic.util.LogbackMDCAdapter;
import ch.qos.logback.core.joran.spi.JoranException;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.slf4j.LoggerFactory;

class NodeLoggingTest {
  private static final String PROPERTY = "logback.configurationFile";
  private static final Path EXAMPLE = Path.of("src/main/dist/conf/logback-json.xml");
  private static final String ROOT = "<root level=\"warn\"><appender-ref ref=\"stderr\"/></root>";
  private static final String DELETED = "no file";
  private static final Duration POLL = Duration.ofMillis(5);

  private final PrintStream realStderr = System.err;
  private final ByteArrayOutputStream stderr = new ByteArrayOutputStream();
  private LoggerContext context = new LoggerContext();
  private int edits;

  @TempDir Path folder;

  @AfterEach
  void stop() {
    context.stop();
    System.clearProperty(PROPERTY);
    System.setErr(realStderr);
  }

  private void startWith(Path file) throws JoranException {
    startWith(file.toString());
  }

  /** Configures the context as Logback does at the start of a node. */
  private void startWith(String location) throws JoranException {
    LoggerFactory.getILoggerFactory(); // this process's own logging must not see the property
    System.setProperty(PROPERTY, location);
    System.setErr(new PrintStream(stderr, true, UTF_8));
    context.setMDCAdapter(new LogbackMDCAdapter());
    new ContextInitializer(context).autoConfig();
    context.start();
  }

  @Test
  void theExampleLogsJsonAndItsLevelChangesWithoutARestart() throws Exception {
    startWith(edit(example()));
    context.getLogger("io.cairn.node").debug("too fine");
    context.getLogger("org.apache.ratis.grpc.server").warn("too often");
    context.getLogger("io.cairn.node").info("key {}", "\"a\n\033");

    assertThat(stderr.toString(UTF_8)).hasLineCount(1);
    JsonObject entry = JsonParser.parseString(stderr.toString(UTF_8)).getAsJsonObject();
    assertThat(entry.get("formattedMessage").getAsString()).isEqualTo("key \"a\n\033");
    assertThat(entry.get("level").getAsString()).isEqualTo("INFO");

    edit(example().replace("${CAIRN_LOG:-info}", "error"));
    await()
        .until(() ->
            Level.ERROR.equals(context.getLogger("io.cairn").getLevel())
                && context.getLogger("io.cairn.audit").isInfoEnabled());
  }

  /** Edits of the example, each as a text and its replacement. An empty text stands for all. */
  static Stream<Arguments> mistakes() {
    String level = "level=\"${CAIRN_LOG:-info}\"/>";
    String filter = "<filter class='ch.qos.logback.classic.filter.ThresholdFilter'>";
    return Stream.of(
        arguments("ConsoleAppender", "ConsoleApender"),
        arguments("JsonEncoder", "JsonEncodr"),
        arguments("encoder", "encodr"),
        arguments("ref=\"stderr\"", "ref=\"stdrr\""),
        arguments(ROOT, ""),
        arguments("root", "rot"),
        arguments("${CAIRN_LOG:-info}", "inf"),
        arguments("${CAIRN_LOG:-info}", "${UNDEFINED}"),
        arguments("level=\"warn\"", "level=\"warning\""),
        arguments(level, "><level value='inf'/></logger>"),
        arguments("<target>", filter + "<level>inf</level></filter><target>"),
        arguments(ROOT, ROOT + "<include file='FOLDER/levels.xml'/>"),
        arguments(ROOT, ROOT + "<propertiesConfigurator file='FOLDER/levels.properties'/>"),
        arguments("level=\"info\"/>", "additivity='false'><appender-ref ref='x'/></logger>"),
        arguments("</configuration>", ""),
        arguments("", ""),
        arguments("", DELETED));
  }

  @ParameterizedTest
  @MethodSource("mistakes")
  void aBadFileIsReportedAndIgnoredUntilItIsCorrected(String text, String mistake)
      throws Exception {
    Files.writeString(
        folder.resolve("levels.xml"), "<included><logger name='io.cairn' level='inf'/></included>");
    Files.writeString(folder.resolve("levels.properties"), "logback.logger.io.cairn=inf");
    String bad =
        text.isEmpty()
            ? mistake
            : example().replace(text, mistake.replace("FOLDER", folder.toString()));
    startWith(edit(example()));
    edit(bad);
    await().pollInterval(POLL).until(() -> logsNoKey().contains("cannot be used"));
    assertThat(aClear()).contains("\"formattedMessage\":\"a clear\"");
    edit(example().replace("${CAIRN_LOG:-info}", "debug"));
    await().pollInterval(POLL).until(context.getLogger("io.cairn.node")::isDebugEnabled);

    context.stop();
    context = new LoggerContext();
    stderr.reset();
    startWith(edit(bad));
    assertThat(logsNoKey())
        .containsPattern("WARN .*" + PROPERTY + ".*logback.xml.* cannot be used");
    assertThat(aClear()).endsWith("INFO  audit  a clear\n");
  }

  @Test
  void aFileThatWasBadAtTheStartIsUsedOnceItIsCorrected() throws Exception {
    startWith(edit(DELETED));
    edit(example());
    await().until(() -> aClear().contains("formattedMessage"));
  }

  @Test
  void aFileThatIsNamedByAPercentEncodedUrlIsUsedOnceItIsCorrected() throws Exception {
    Path file = folder.resolve("my log+back.xml");
    startWith(replace(file, "<configuration>").toUri().toString());
    replace(file, example());
    await().until(() -> aClear().contains("formattedMessage"));
  }

  @Test
  void aRootWithoutALevelLogsNoKeys() throws Exception {
    startWith(edit(example().replaceAll(" level=\"[^\"]*\"", "")));
    assertThat(logsNoKey()).isEmpty();
    assertThat(aClear()).contains("formattedMessage");
  }

  @Test
  void aHarmlessMistakeIsReportedAndTheAuditLogMayBeOff() throws Exception {
    startWith(edit(example().replace("level=\"info\"/>", "level='off'/><loger/>")));
    assertThat(aClear()).contains("formattedMessage", "loger").doesNotContain("a clear");
  }

  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void noEntryIsLostWhileAnIncludedFileChanges() throws Exception {
    Path included = Files.writeString(folder.resolve("included.xml"), "<included/>");
    startWith(edit(example().replace(ROOT, ROOT + "<include file='" + included + "'/>")));
    replace(included, "<included><logger name='other' level='error'/></included>");
    int clears = 0;
    for (; context.getLogger("other").getEffectiveLevel() != Level.ERROR; clears++) {
      context.getLogger("io.cairn.audit").info("a clear");
    }
    assertThat(stderr.toString(UTF_8).lines().filter(line -> line.contains("a clear")).count())
        .isEqualTo(clears);
  }

  private static String example() throws IOException {
    return Files.readString(EXAMPLE).replace("5 seconds", "20 milliseconds");
  }

  private Path edit(String text) throws IOException {
    return replace(folder.resolve("logback.xml"), text);
  }

  private Path replace(Path file, String text) throws IOException {
    if (text.equals(DELETED)) {
      Files.deleteIfExists(file);
      return file;
    }
    Path edited = Files.writeString(folder.resolve("edited"), text);
    Files.setLastModifiedTime(edited, FileTime.from(Instant.EPOCH.plusSeconds(++edits)));
    return Files.move(edited, file, REPLACE_EXISTING, ATOMIC_MOVE);
  }

  /** Tries to log a key at debug level, and returns the log. */
  private String logsNoKey() {
    context.getLogger("io.cairn.node").debug("a secret key");
    context.getLogger("io.grpc").debug("a secret key");
    assertThat(stderr.toString(UTF_8)).doesNotContain("secret");
    return stderr.toString(UTF_8);
  }

  private String aClear() {
    context.getLogger("io.cairn.audit").info("a clear");
    return stderr.toString(UTF_8);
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
