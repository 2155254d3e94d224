package io.cairn.cli;

import io.cairn.node.CairnNode;
import io.cairn.node.TestNodes;
import io.cairn.node.config.NodeConfigLoader;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Starts durable nodes in this process, on a free port unless the settings name one. */
public final class TestNode {

  private TestNode() {}

  public static CairnNode start(Path dataDirectory, Map<String, String> settings) {
    Map<String, String> flags = new HashMap<>();
    flags.put("listen", "127.0.0.1:0");
    flags.putAll(settings);
    flags.put("data-dir", dataDirectory.toString());
    flags.put("metrics-listen", "off");
    return CairnNode.start(NodeConfigLoader.load(flags, Map.of(), null).config());
  }

  public static CairnNode start(Path dataDirectory) {
    return start(dataDirectory, Map.of());
  }

  /** Returns a shell whose commands connect to this node. */
  public static TestShell shell(CairnNode node) {
    return new TestShell(Map.of("CAIRN_ENDPOINTS", TestNodes.address(node)));
  }
}
