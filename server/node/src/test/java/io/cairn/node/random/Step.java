package io.cairn.node.random;

/** A step of a script. It makes its calls, compares the answers with the model, and updates it. */
interface Step {
  void run(Run run);
}
