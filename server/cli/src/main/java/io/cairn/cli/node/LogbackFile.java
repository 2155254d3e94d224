package io.cairn.cli.node;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.model.LevelModel;
import ch.qos.logback.classic.model.LoggerModel;
import ch.qos.logback.classic.model.PropertiesConfiguratorModel;
import ch.qos.logback.classic.model.RootLoggerModel;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.joran.spi.JoranException;
import ch.qos.logback.core.model.Model;
import ch.qos.logback.core.model.processor.ModelInterpretationContext;
import ch.qos.logback.core.status.Status;
import com.google.common.collect.Iterators;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.spi.MDCAdapter;

/**
 * The operator's Logback file, loaded into a separate context so that it can be validated before it
 * is used. Without validation, Logback logs nothing if an appender is wrong, and treats a wrong or
 * missing level as debug, whose messages show keys.
 */
final class LogbackFile extends LoggerContext {
  private static final String LEVELS =
      "(?i)\\s*(off|error|warn|info|debug|trace|all|inherited|null)?\\s*";

  /** 0 unless the file asks to be watched. */
  private long scanMillis;

  LogbackFile(String file, MDCAdapter mdc) {
    setMDCAdapter(mdc);
    setName("default");
    getLogger(Logger.ROOT_LOGGER_NAME).setLevel(Level.INFO);
    JoranConfigurator reader = new JoranConfigurator();
    reader.setContext(this);
    try {
      reader.doConfigure(locate(file));
      ModelInterpretationContext read = reader.getModelInterpretationContext();
      levels(read.getTopModel(), read)
          .filter(level -> !level.matches(LEVELS))
          .forEach(level -> reader.addError("'" + level + "' is not error, warn, info or debug."));
    } catch (JoranException | MalformedURLException | RuntimeException unusable) {
      reader.addError("It cannot be read.", unusable);
    }
    // The operator may silence the audit log on purpose, so that is an error only if Logback has
    // also reported a warning.
    String warning = firstOf(Status.WARN).orElse("");
    if (isSilenced("io.cairn.node") || (!warning.isEmpty() && isSilenced("io.cairn.audit"))) {
      reader.addError("Messages of the node would reach no appender. " + warning);
    }
  }

  /** Like Logback, accepts a URL, a resource on the class path, or a path. */
  private static URL locate(String file) throws MalformedURLException {
    if (file.matches("[a-z]{2,}:.*")) {
      return URI.create(file).toURL();
    }
    URL resource = LogbackFile.class.getClassLoader().getResource(file);
    return resource != null ? resource : new File(file).toURI().toURL();
  }

  /** Returns the levels that an element and its children name, as they are written. */
  private static Stream<String> levels(Model element, ModelInterpretationContext read) {
    if (element.isSkipped()) {
      return Stream.empty();
    }
    Stream<String> own =
        switch (element) {
          case LoggerModel logger -> Stream.ofNullable(logger.getLevel());
          case RootLoggerModel root -> Stream.ofNullable(root.getLevel());
          case LevelModel level -> Stream.ofNullable(level.getValue());
          case PropertiesConfiguratorModel from ->
              Stream.of(from.getFile(), from.getUrl(), from.getResource())
                  .filter(Objects::nonNull)
                  .flatMap(file -> levelsInProperties(read.subst(file)));
          // The level of a filter
          case Model _ when "level".equals(element.getTag()) ->
              Stream.ofNullable(element.getBodyText());
          default -> Stream.empty();
        };
    return Stream.concat(
        own.map(read::subst), element.getSubModels().stream().flatMap(it -> levels(it, read)));
  }

  private static Stream<String> levelsInProperties(String file) {
    Properties all = new Properties();
    try (InputStream in = locate(file).openStream()) {
      all.load(in);
    } catch (IOException unread) {
      // Logback has reported that, unless the file is optional.
    }
    return all.stringPropertyNames().stream()
        .filter(name -> name.matches("logback\\.(root|logger\\.).*"))
        .map(all::getProperty)
        .map(level -> all.getProperty(level.replaceAll("^\\$\\{|}$", ""), level));
  }

  /** True if neither this logger nor an ancestor that it inherits from has a started appender. */
  private boolean isSilenced(String name) {
    Logger logger = getLogger(name);
    if (Iterators.any(logger.iteratorForAppenders(), Appender::isStarted)) {
      return false;
    }
    String parent = name.contains(".") ? name.replaceAll("\\.[^.]*$", "") : Logger.ROOT_LOGGER_NAME;
    return !logger.isAdditive() || name.equals(parent) || isSilenced(parent);
  }

  /** Returns the first finding of this level. With an error, the file must not be used. */
  Optional<String> firstOf(int level) {
    return getStatusManager().getCopyOfStatusList().stream()
        .filter(status -> status.getLevel() == level)
        .findFirst()
        .map(it ->
            it.getMessage()
                + (it.getThrowable() == null ? "" : " " + it.getThrowable().getMessage()));
  }

  long scanMillis() {
    return scanMillis;
  }

  /** Cancels Logback's own scan, which would apply a changed file without validation. */
  @Override
  public void addScheduledFuture(ScheduledFuture<?> scan) {
    scanMillis = Math.max(1, scan.getDelay(TimeUnit.MILLISECONDS));
    scan.cancel(false);
  }
}
