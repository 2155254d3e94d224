package io.cairn.node;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;

/** The base of tests that share the node which their class starts before the first of them. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ClassNodeTest extends NodeWithCallers {
  @AfterAll
  void stopNode() {
    stop();
  }
}
