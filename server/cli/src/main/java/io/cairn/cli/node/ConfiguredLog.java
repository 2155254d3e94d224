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
 * The only appender of a node that has a Logback file. It passes each entry to the last good {@link
 * LogbackFile}, or to the defaults while there has been none. So neither a bad edit nor the reading
 * of a good one interrupts the log.
 */
final class ConfiguredLog extends AppenderBase<ILoggingEvent> {
  private final LoggerContext node;
  private final String file;

  /** The state of each file that any reading has used. */
  private final Map<File, String> watched = new HashMap<>();

  /** A file that is bad from the start is watched at this period. */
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

  /** Passes by the levels, which may hide warnings. */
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
