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
 * @param doubts a message for each value that its author may not have meant, by its place and text
 */
record Users(
    Map<String, User> byToken,
    Map<String, User> byCertificate,
    User anonymous,
    String digest,
    Map<String, String> doubts) {

  /** Returns the users who can call, in order. */
  Set<String> names() {
    return Stream.of(byToken.values(), byCertificate.values(), List.of(anonymous))
        .flatMap(Collection::stream)
        .filter(user -> user.has(Duty.USE))
        .map(User::name)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  List<String> advice() {
    return doubts.values().stream()
        .map(doubt -> "Check the access file in use: " + doubt + ".")
        .toList();
  }
}
