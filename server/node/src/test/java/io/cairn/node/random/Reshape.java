package io.cairn.node.random;

import java.util.List;

/**
 * Splits a shard, merges two, or moves a leader or a replica. A store with one shard runs only the
 * other steps.
 *
 * @param key the key of the split; otherwise a key of the shard
 * @param awaits false to continue the script while the change is under way
 * @param meanwhile steps that are repeated until the change has ended, and at least once. Repeating
 *     them changes no value.
 */
record Reshape(Kind kind, String key, boolean awaits, List<Step> meanwhile) implements Step {
  enum Kind {
    SPLIT,
    MERGE,
    TRANSFER,
    MOVE
  }

  @Override
  public void run(Run run) {
    Reshaper reshaper = run.reshaper;
    if (reshaper != null) {
      reshaper.begin(kind, key);
    }
    meanwhile.forEach(step -> step.run(run));
    if (reshaper != null && awaits) {
      reshaper.awaitEnd(() -> meanwhile.forEach(step -> step.run(run)));
    }
  }
}
