package io.cairn.compare;

import static io.cairn.compare.client.Operation.CONDITIONAL_PUT;
import static io.cairn.compare.client.Operation.EVENTUAL_PUT;
import static io.cairn.compare.client.Operation.INCREMENT;
import static io.cairn.compare.client.Operation.MULTI_GET;
import static io.cairn.compare.client.Operation.PUT_ALL;
import static io.cairn.compare.client.Operation.PUT_TWO;
import static io.cairn.compare.client.Operation.TRANSACT;
import static io.cairn.compare.client.Operation.TRANSACT_TWO;
import static io.cairn.compare.client.Operation.TRANSFER;
import static io.cairn.compare.client.Operation.WATCHED_PUT;
import static io.cairn.compare.client.Operation.YCSB_E;

import io.cairn.compare.client.Operation;
import io.cairn.compare.servers.CairnStore;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A load under which the sides take turns.
 *
 * @param name as on the command line
 * @param section names the number of nodes and the operation in the samples
 * @param isUnary true for a call for each operation
 * @param hasSlowDisk true if each fsync takes 1 ms more
 */
record Workload(
    String name,
    String section,
    Operation operation,
    Work work,
    boolean isUnary,
    boolean hasSlowDisk) {
  private static final Pattern FORM =
      Pattern.compile(
          "([^:]+)(?::([1-9]\\d{0,3}))?(?::([1-9]\\d{0,5})/s)?(:1k)?(:unary)?(:slow)?"
              + "(:hot(?:=([2-9]|[1-9]\\d{1,6}))?)?");
  private static final int IN_FLIGHT = 256;
  private static final int HOT_KEYS = 10_000;

  static Workload parse(String text, int nodes) {
    Map<String, Operation> operations = operations(nodes);
    Matcher parts = FORM.matcher(text);
    Operation operation = parts.matches() ? operations.get(parts.group(1)) : null;
    if (operation == null) {
      throw new IllegalArgumentException(
          "\"%s\" is not NAME[:IN_FLIGHT][:RATE/s][:1k][:unary][:slow][:hot[=KEYS]] with a name of %s"
              .formatted(text, operations.keySet()));
    }
    Work work =
        new Work(
            parts.group(2) == null ? IN_FLIGHT : Integer.parseInt(parts.group(2)),
            parts.group(4) == null ? Options.SMALL_BYTES : Options.LARGE_BYTES,
            parts.group(3) == null ? 0 : Integer.parseInt(parts.group(3)),
            parts.group(8) != null
                ? Integer.parseInt(parts.group(8))
                : parts.group(7) != null ? HOT_KEYS : 0);
    return new Workload(
        text,
        (nodes == 1 ? "one-" : "three-") + parts.group(1),
        operation,
        work,
        parts.group(5) != null,
        parts.group(6) != null);
  }

  /** Returns the same load for the large data set, whose values have this size. */
  Workload onLargeData(int valueBytes) {
    if (!isNoneOf(TRANSFER, INCREMENT)) {
      throw new IllegalArgumentException(name + " would add keys to the data that is kept");
    }
    return new Workload(
        name,
        section.replace("three-", "large-"),
        operation,
        new Work(work.inFlight(), valueBytes, work.perSecond(), work.hotKeys()),
        isUnary,
        hasSlowDisk);
  }

  /** Returns the loads of the plain command: each chosen operation in each chosen size. */
  static List<Workload> preset(Options options, int nodes) {
    List<String> names = new ArrayList<>();
    operations(nodes)
        .forEach((name, operation) -> {
          for (Work work : options.works()) {
            String sized =
                name
                    + ":"
                    + work.inFlight()
                    + (work.valueBytes() == Options.SMALL_BYTES ? "" : ":1k");
            names.add(sized);
            if (operation == Operation.STRONG_PUT || operation == Operation.STRONG_GET) {
              names.add(sized + ":unary");
            }
          }
        });
    return names.stream()
        .distinct()
        .map(name -> parse(name, nodes))
        .filter(load -> options.only().matcher(load.section).find())
        .toList();
  }

  private static Map<String, Operation> operations(int nodes) {
    Map<String, Operation> named = new LinkedHashMap<>();
    if (nodes == 1) {
      named.put("put", Operation.STRONG_PUT);
      named.put("get", Operation.STRONG_GET);
      return named;
    }
    for (Operation each : Operation.values()) {
      named.put(
          each == Operation.WATCHED_PUT
              ? "watch"
              : each.name().toLowerCase(Locale.ROOT).replace('_', '-'),
          each);
    }
    return named;
  }

  boolean suits(Side side) {
    boolean isAlone = section.startsWith("one-");
    return switch (side.store().name()) {
      case "etcd" -> // Go does not fsync through the C library
          !hasSlowDisk
              && isNoneOf(EVENTUAL_PUT, INCREMENT, MULTI_GET)
              && (isNoneOf(PUT_ALL) || work.inFlight() <= IN_FLIGHT); // a Txn has at most 128 puts
      case "redis", "valkey" ->
          !isUnary
              && (isAlone
                  || isNoneOf(
                      Operation.STRONG_GET,
                      MULTI_GET,
                      TRANSACT,
                      TRANSFER,
                      TRANSACT_TWO,
                      PUT_TWO,
                      WATCHED_PUT,
                      YCSB_E));
      case "kvrocks", "kvrocks-blob" ->
          !isUnary
              && isNoneOf(
                  EVENTUAL_PUT, CONDITIONAL_PUT, TRANSACT, TRANSFER, INCREMENT, WATCHED_PUT);
      case "echo" -> isAlone && work.valueBytes() == Options.SMALL_BYTES;
      default -> side.isThisBuild() || isNoneOf(PUT_ALL); // older clients lack putAll
    };
  }

  private boolean isNoneOf(Operation... lacking) {
    return !List.of(lacking).contains(operation);
  }

  /** Returns the option for the side's client. The other clients never batch their calls. */
  String variant(Side side) {
    return isUnary && side.store() instanceof CairnStore ? "unary" : "";
  }

  /** Returns the side's name in the samples. */
  String label(Side side) {
    return side.label()
        + (isUnary ? ", a call each" : "")
        + (hasSlowDisk ? ", slow disk" : "")
        + (work.hotKeys() > 0 ? ", " + work.hotKeys() + " hot keys" : "")
        + (work.perSecond() > 0 ? ", " + work.perSecond() + " a second" : "");
  }
}
