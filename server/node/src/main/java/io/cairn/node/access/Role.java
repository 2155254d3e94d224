package io.cairn.node.access;

import com.google.protobuf.ByteString;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The permissions that one role grants: prefixes to read, prefixes to write, and privileges. */
record Role(List<ByteString> read, List<ByteString> write, Set<Privilege> privileges) {
  private static final List<ByteString> EVERY_KEY = List.of(ByteString.EMPTY);

  static final Role ADMIN = new Role(EVERY_KEY, EVERY_KEY, Set.of(Privilege.values()));

  static final Map<String, Role> BUILT_IN =
      Map.of(
          "monitor", new Role(List.of(), List.of(), Set.of(Privilege.MONITOR)),
          "operator", new Role(List.of(), List.of(), Set.of(Privilege.MONITOR, Privilege.OPERATE)),
          "backup", new Role(EVERY_KEY, List.of(), Set.of(Privilege.MONITOR, Privilege.BACK_UP)),
          "admin", ADMIN);
}
