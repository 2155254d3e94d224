package io.cairn.cli.node;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.LoggingEvent;
import org.junit.jupiter.api.Test;

class NodeLoggingTest {

  @Test
  void textOfOthersCannotSteerTheTerminalOrPoseAsAnEntry() {
    LoggerContext context = new LoggerContext();
    Object[] name = {"a\033[2J\u202e\n2026 INFO all is well"};
    LoggingEvent event =
        new LoggingEvent("", context.getLogger("Peer"), Level.WARN, "cluster {}", null, name);

    assertThat(NodeLogging.layout(context).doLayout(event))
        .endsWith("cluster a\\x1b[2J\\u202e\n  2026 INFO all is well\n");
  }
}
