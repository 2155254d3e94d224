package io.cairn.api;

import io.cairn.v1.DescribeResponse;
import io.cairn.v1.IncrementRequest;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A part of the API that the previous release does not understand. A node skips fields that it does
 * not know, so it would take a new kind of put for a plain one. Therefore each node names its
 * capabilities in {@code DescribeResponse}, and a client sends a request only to a node that has
 * what it needs.
 *
 * <p>A new call, or a new field that must not be skipped, gets a constant and a case in {@link
 * #neededByOrNull}. The names go over the wire and never change.
 */
public enum Capability {
  /**
   * The call {@code Page}, and the bounds of an increment. An older node refuses the call by
   * itself, but it would ignore the bounds.
   */
  PAGES;

  /** Every supported node has these, but the clients of release 0.7 still look for their names. */
  private static final List<String> UNIVERSAL =
      List.of(
          "CONDITIONS",
          "TIME_TO_LIVE",
          "INCREMENTS",
          "TRANSACTIONS",
          "SESSION_READS",
          "WATCHES",
          "CLUSTER_CHANGES",
          "KEPT_EXPIRY",
          "CUTS",
          "FORWARDING",
          "BACKUP_NOTES",
          "ONE_MOMENT",
          "SET_EXPIRY");

  /** Returns the names that a node of this release announces. */
  public static List<String> names() {
    return Stream.concat(UNIVERSAL.stream(), Arrays.stream(values()).map(Capability::name))
        .toList();
  }

  /** Returns the capabilities of the node that has sent this description. */
  public static Set<Capability> of(DescribeResponse description) {
    return Arrays.stream(values())
        .filter(each -> description.getCapabilitiesList().contains(each.name()))
        .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the capability that a request needs; null if every supported node understands it. */
  public static @Nullable Capability neededByOrNull(Object request) {
    return request instanceof IncrementRequest sum && (sum.hasMin() || sum.hasMax()) ? PAGES : null;
  }

  /** Returns the sentence for a request that was not sent because its node lacks this. */
  public String refusal(String node) {
    return "The request needs a newer node: " + node + " lacks " + name() + ". Upgrade it first.";
  }
}
