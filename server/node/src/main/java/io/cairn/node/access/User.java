package io.cairn.node.access;

import com.google.protobuf.ByteString;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** A user, with the combined permissions of its roles. Immutable. */
record User(String name, KeySet read, KeySet write, Set<Privilege> privileges) {
  static final String ANONYMOUS = "anonymous";

  // The names of the access file have no parentheses.
  static final User NODE = of("(node)", List.of(Role.ADMIN));
  static final User WRONG_TOKEN = of("(wrong token)", List.of());

  /** Every caller of a node that has no access file. */
  static final User ANYBODY = of("(anybody)", List.of(Role.ADMIN));

  /** Writing includes reading, because conditions and increments reveal the value. */
  static User of(String name, List<Role> roles) {
    List<ByteString> read = new ArrayList<>();
    List<ByteString> write = new ArrayList<>();
    Set<Privilege> privileges = EnumSet.noneOf(Privilege.class);
    for (Role role : roles) {
      read.addAll(role.read());
      write.addAll(role.write());
      privileges.addAll(role.privileges());
      privileges.add(Privilege.USE);
    }
    read.addAll(write);
    return new User(name, KeySet.of(read), KeySet.of(write), privileges);
  }

  boolean has(Privilege privilege) {
    return privileges.contains(privilege);
  }

  boolean isAnonymous() {
    return name.equals(ANONYMOUS);
  }
}
