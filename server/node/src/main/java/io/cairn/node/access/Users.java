package io.cairn.node.access;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The contents of an access file.
 *
 * @param byToken by the hash of each of their tokens
 * @param byCertificate by the common name of their certificate
 * @param digest the start of the file's SHA-256, to compare nodes
 */
record Users(
    Map<String, User> byToken, Map<String, User> byCertificate, User anonymous, String digest) {

  /** Returns the users who can call, in order. */
  Set<String> names() {
    return Stream.of(byToken.values(), byCertificate.values(), List.of(anonymous))
        .flatMap(Collection::stream)
        .filter(user -> user.has(Privilege.USE))
        .map(User::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  List<String> advice() {
    return anonymous.has(Privilege.ADMINISTER)
        ? List.of(
            "The access file gives anonymous the role admin, so callers need no token: remove that"
                + " user once all clients have theirs.")
        : List.of();
  }
}
