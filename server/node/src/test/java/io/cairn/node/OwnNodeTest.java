package io.cairn.node;

import java.nio.file.Path;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.io.TempDir;

/** The base of tests that each start a node of their own, which is stopped after the test. */
@SuppressWarnings("NullAway.Init")
abstract class OwnNodeTest extends NodeWithCallers {
  @TempDir Path directory;

  /** The log and store of the node that {@link #startFailing} has started. */
  FailingEngines engines;

  void start() {
    start(Map.of());
  }

  void start(Map<String, String> settings) {
    use(TestNodes.start(directory, settings));
  }

  void startFailing(Map<String, String> settings) {
    startFailing(settings, failing -> {});
  }

  /** Starts a node whose log and store can fail. {@code plant} runs before they are opened. */
  void startFailing(Map<String, String> settings, Consumer<FailingEngines> plant) {
    use(
        FailingEngines.start(
            TestNodes.config(directory, settings),
            made -> {
              engines = made;
              plant.accept(made);
            }));
  }

  @AfterEach
  void stopNode() {
    stop();
  }
}
