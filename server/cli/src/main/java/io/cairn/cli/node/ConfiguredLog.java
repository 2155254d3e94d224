package io.cairn.cli.node;

import static ch.qos.logback.classic.ClassicConstants.CONFIG_FILE_PROPERTY;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.AppenderBase;
import ch.qos.logback.core.joran.spi.ConfigurationWatchList;
import ch.qos.logback.core.joran.util.ConfigurationWatchListUtil;
import ch.qos.logback.core.status.Status;
import java.io.File;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * The only appender of a node whose logging is configured by a Logback file. It passes each log
 * event to the last valid {@link LogbackFile}, or to the default configuration while there has been
 * none. It also polls the file for changes, and loads each version into a separate context. So
 * neither an invalid edit nor the reload of a valid one interrupts the log.
 */
final class ConfiguredLog extends AppenderBase<ILoggingEvent> {
  /** The context that the node's code logs to. Its levels are copied from {@link #inUse}. */
  private final LoggerContext node;

  private final String file;

  /**
   * Each file that any version of the configuration has used, with its last seen {@link #stateOf}.
   */
  private final Map<File, String> watched = new HashMap<>();

  /**
   * The polling period; 0 for none. The initial value applies while the file has never been valid.
   */
  private long scanMillis = 1_000;

  private LoggerContext inUse = new LoggerContext(); // replaced under the lock of doAppend

  private ConfiguredLog(LoggerContext node, String file) {
    this.node = node;
    this.file = file;
  }

  static void addTo(LoggerContext node, String file) {
    ConfiguredLog log = new ConfiguredLog(node, file);
    log.setContext(node);
    log.start();
    node.getLogger(Logger.ROOT_LOGGER_NAME).addAppender(log);
    log.watch(fileOf(file));
    log.read(true);
    log.scanLater();
  }

  /** A {@code file:} URL is percent-encoded, and a path is not. */
  private static File fileOf(String location) {
    try {
      return new File(
          location.startsWith("file:") ? new URI(location).getSchemeSpecificPart() : location);
    } catch (URISyntaxException reportedByTheReading) {
      return new File(location);
    }
  }

  private void watch(File used) {
    watched.putIfAbsent(used.getAbsoluteFile(), stateOf(used));
  }

  private static String stateOf(File used) {
    return used.lastModified() + " " + used.length() + " " + used.canRead();
  }

  private void read(boolean isFirst) {
    LogbackFile next = new LogbackFile(file, node.getMDCAdapter());
    ConfigurationWatchList used = ConfigurationWatchListUtil.getConfigurationWatchList(next);
    if (used != null) {
      used.getCopyOfFileWatchList().forEach(this::watch);
    }
    Optional<String> error = next.firstOf(Status.ERROR);
    if (error.isEmpty()) {
      scanMillis = next.scanMillis();
      use(next);
      next.firstOf(Status.WARN).ifPresent(warning -> warn("is used, but: " + warning));
      return;
    }
    next.stop();
    if (isFirst) {
      LoggerContext defaults = new LoggerContext();
      defaults.setMDCAdapter(node.getMDCAdapter());
      NodeLogging.useDefaults(defaults);
      use(defaults);
    }
    warn("cannot be used, and is ignored: " + error.get());
  }

  private void use(LoggerContext next) {
    LoggerContext former = inUse;
    synchronized (this) {
      inUse = next;
    }
    former.stop();
    next.getLoggerList().forEach(logger -> node.getLogger(logger.getName()));
    // Children come first, so that none inherits a level that neither configuration gives it.
    for (Logger logger : node.getLoggerList().reversed()) {
      logger.setLevel(next.getLogger(logger.getName()).getEffectiveLevel());
    }
    node.getTurboFilterList().clear();
    node.getTurboFilterList().addAll(next.getTurboFilterList());
    node.setPackagingDataEnabled(next.isPackagingDataEnabled());
  }

  /**
   * Logs a warning about the file directly to the appenders, because the configured levels may hide
   * warnings.
   */
  private void warn(String what) {
    String message = CONFIG_FILE_PROPERTY + " (" + file + ") " + what;
    doAppend(
        new LoggingEvent("", node.getLogger(NodeLogging.class), Level.WARN, message, null, null));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // a reading reports its own failure
  private void scanLater() {
    if (scanMillis > 0 && isStarted()) {
      node.getScheduledExecutorService().schedule(this::scan, scanMillis, TimeUnit.MILLISECONDS);
    }
  }

  private void scan() {
    try {
      Map<File, String> before = Map.copyOf(watched);
      watched.replaceAll((used, former) -> stateOf(used));
      ConfigurationWatchList remote = ConfigurationWatchListUtil.getConfigurationWatchList(inUse);
      if (!watched.equals(before) || (remote != null && remote.changeDetectedInURL() != null)) {
        read(false);
      }
    } finally {
      scanLater();
    }
  }

  @Override
  protected void append(ILoggingEvent entry) {
    if (entry instanceof LoggingEvent own) { // a pattern may show the file's name and properties
      own.setLoggerContextRemoteView(inUse.getLoggerContextRemoteView());
    }
    inUse.getLogger(entry.getLoggerName()).callAppenders(entry);
  }

  @Override
  public synchronized void stop() {
    super.stop();
    inUse.stop();
  }
}
