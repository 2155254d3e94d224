package io.cairn.node.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.fuzz.FuzzTarget;
import io.cairn.node.config.ConfigException;
import java.nio.file.Path;
import java.util.List;

/** The access file. */
public final class AccessTargets {
  private static final String FILE =
      """
      roles:
        shop: {read: ["a/", !!binary AAE=], write: [b/]}
      users:
        ops: {roles: [admin, shop], tokens: ['sha256:%s']}
        web: {roles: [shop], certificate: web}
      """
          .formatted("ab".repeat(32));

  private AccessTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        FuzzTarget.of(
                "access-file",
                input -> AccessFile.parse(Path.of("access.yaml"), input, true),
                FILE.getBytes(UTF_8))
            .refusing(ConfigException.class));
  }
}
