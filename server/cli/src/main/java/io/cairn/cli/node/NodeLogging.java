package io.cairn.cli.node;

import static ch.qos.logback.classic.ClassicConstants.CONFIG_FILE_PROPERTY;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.PatternLayout;
import ch.qos.logback.classic.spi.Configurator;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.ConsoleAppender;
import ch.qos.logback.core.encoder.LayoutWrappingEncoder;
import ch.qos.logback.core.spi.ContextAwareBase;
import io.cairn.api.Printable;
import java.util.Locale;
import org.slf4j.bridge.SLF4JBridgeHandler;

/**
 * Configures logging. A node logs to stderr; other commands log nothing and report failures as
 * sentences. Logback finds this class as a service, which is faster than reading an XML file at
 * each start. CAIRN_LOG sets the level, info by default, unless the operator names a file of
 * Logback's.
 */
public final class NodeLogging extends ContextAwareBase implements Configurator {

  private static final String TRANSPORT = "io.grpc.netty.shaded.io.grpc.netty.NettyServerHandler";

  private static final String PATTERN =
      "%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0}  %msg%n";

  /** Turns SLF4J off. Must be called before the first logger is created. */
  public static void off() {
    System.setProperty("slf4j.internal.verbosity", "ERROR");
    System.setProperty("slf4j.provider", "org.slf4j.helpers.NOP_FallbackServiceProvider");
  }

  /** Routes java.util.logging to Logback. Must be called before the first logger is created. */
  public static void on() {
    SLF4JBridgeHandler.removeHandlersForRootLogger();
    SLF4JBridgeHandler.install();
  }

  @Override
  public ExecutionStatus configure(LoggerContext context) {
    String file = System.getProperty(CONFIG_FILE_PROPERTY);
    if (file == null) {
      useDefaults(context);
    } else {
      ConfiguredLog.addTo(context, file);
    }
    return ExecutionStatus.DO_NOT_INVOKE_NEXT_IF_ANY;
  }

  /** The example conf/logback-json.xml has the same levels. */
  static void useDefaults(LoggerContext context) {
    LayoutWrappingEncoder<ILoggingEvent> encoder = new LayoutWrappingEncoder<>();
    encoder.setContext(context);
    encoder.setLayout(layout(context));
    encoder.start();
    ConsoleAppender<ILoggingEvent> appender = new ConsoleAppender<>();
    appender.setContext(context);
    appender.setName("stderr");
    appender.setTarget("System.err");
    appender.setEncoder(encoder);
    appender.start();
    String level = System.getenv().getOrDefault("CAIRN_LOG", "info").toUpperCase(Locale.ROOT);
    Logger root = context.getLogger(org.slf4j.Logger.ROOT_LOGGER_NAME);
    root.setLevel(Level.WARN);
    root.addAppender(appender);
    // Ratis warns ten times a second while a node cannot be reached.
    context.getLogger("org.apache.ratis.grpc").setLevel(Level.ERROR);
    // gRPC warns, with a stack trace, about each answer that comes too late for its client.
    context.getLogger(TRANSPORT).setLevel(Level.ERROR);
    context.getLogger("io.cairn").setLevel(Level.toLevel(level, Level.INFO));
    context.getLogger("io.cairn.audit").setLevel(Level.INFO);
    if (!level.isEmpty() && Level.toLevel(level, null) == null) {
      context
          .getLogger(NodeLogging.class)
          .warn("CAIRN_LOG ({}) is ignored: it must be error, warn, info or debug.", level);
    }
  }

  /** Escapes control characters and indents further lines, so no text can pose as an entry. */
  static PatternLayout layout(LoggerContext context) {
    PatternLayout layout =
        new PatternLayout() {
          @Override
          public String doLayout(ILoggingEvent event) {
            String entry = Printable.lines(super.doLayout(event).stripTrailing());
            return entry.replace("\n", "\n  ") + "\n";
          }
        };
    layout.setContext(context);
    layout.setPattern(PATTERN);
    layout.start();
    return layout;
  }
}
