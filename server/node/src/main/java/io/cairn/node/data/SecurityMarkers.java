package io.cairn.node.data;

import io.cairn.files.DurableFiles;
import io.cairn.node.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Records in the data directory which security settings its node has used, so that losing a setting
 * does not silently open the node. Each marker is an empty file, which has no contents that could
 * be damaged.
 */
public final class SecurityMarkers {
  private final Path accessFile;
  private final Path clientCa;
  private final Path openCluster;

  public SecurityMarkers(DataDirectory directory) {
    accessFile = directory.path().resolve("requires-access-file");
    clientCa = directory.path().resolve("requires-client-ca");
    openCluster = directory.path().resolve("cluster-is-open");
  }

  /**
   * Records the protections of this start. Call it before a port opens.
   *
   * @throws NodeStartException if the node has lost one, and is not told to do without
   */
  public void check(NodeConfig.Network network) {
    boolean hasUsers = network.accessFile() != null;
    boolean admitsTokens = network.tls() != null && network.tls().isClientOptional();
    if (!hasUsers && !network.insecure() && Files.exists(accessFile)) {
      throw lost("access.file", "insecure: true to open it to everybody");
    }
    if (!network.requiresCertificate()
        && !admitsTokens
        && !network.insecure()
        && Files.exists(clientCa)) {
      throw lost(
          "tls.client-ca",
          hasUsers
              ? "TLS and tls.client-certificate-optional: true to admit clients without a certificate"
              : "insecure: true to open it to everybody");
    }
    try {
      record(accessFile, hasUsers);
      record(clientCa, network.requiresCertificate());
    } catch (IOException failed) {
      throw DataDirectory.unusable("The data directory " + accessFile.getParent(), failed);
    }
  }

  private NodeStartException lost(String setting, String otherwise) {
    return new NodeStartException(
        "The data in %s was protected by %s, which is no longer set: set it again, or start once with %s."
            .formatted(accessFile.getParent(), setting, otherwise));
  }

  /** True if the node has found before that its cluster asks no more of clients than it does. */
  public boolean isClusterOpen() {
    return Files.exists(openCluster);
  }

  /** Records the answer of {@link #isClusterOpen}. */
  public void recordClusterOpen(boolean isOpen) throws IOException {
    record(openCluster, isOpen);
  }

  private static void record(Path fact, boolean holds) throws IOException {
    if (holds && !Files.exists(fact)) {
      DurableFiles.write(fact, "");
    } else if (!holds && DurableFiles.delete(fact)) {
      DurableFiles.fsyncDirectory(fact.resolveSibling(""));
    }
  }
}
