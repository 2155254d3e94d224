package io.cairn.node.cluster;

import io.cairn.node.thread.NodeThread;
import java.io.IOException;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks this node's files of the cluster metadata. They are small, and can be rewritten from
 * memory only while the node runs. So they are read every minute, unless {@code
 * storage.scrub-every} is shorter or off.
 */
final class MetadataScrub {
  private static final Logger LOG = LoggerFactory.getLogger(MetadataScrub.class);
  private static final long MIN_MILLIS = 1_000;
  private static final long MAX_MILLIS = 60_000;

  /** Reads the files, repairs them, and returns a sentence for each that was damaged. */
  interface Check {
    List<String> run() throws IOException;
  }

  private final Check check;

  MetadataScrub(Check check) {
    this.check = check;
  }

  void start(NodeThread thread, long everyMillis) {
    if (everyMillis > 0) {
      thread.every(Math.clamp(everyMillis, MIN_MILLIS, MAX_MILLIS), this::scrub);
    }
  }

  private void scrub() {
    try {
      check();
    } catch (IOException notNow) {
      LOG.debug("The metadata's files cannot be checked now: {}", notNow.toString());
    }
  }

  synchronized List<String> check() throws IOException {
    List<String> findings = check.run();
    if (!findings.isEmpty()) {
      LOG.warn(
          "The node repairs damaged metadata: {}. Check the disk.", String.join("; ", findings));
    }
    return findings;
  }
}
