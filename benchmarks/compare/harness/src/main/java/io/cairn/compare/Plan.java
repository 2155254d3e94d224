package io.cairn.compare;

import io.cairn.compare.client.Operation;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Lists the comparison's {@link Section}s and the {@link Contender}s in each. */
final class Plan {
  private static final Contender CAIRN = new Contender("cairn", "", "Cairn");
  private static final Contender CAIRN_UNARY =
      new Contender("cairn", "unary", "Cairn, a call each");

  private static final Contender CAIRN_LEASE =
      new Contender("cairn-lease", "", "Cairn, read lease");

  private static final Contender CAIRN_TWO_SHARDS =
      new Contender("cairn-two-shards", "", "Cairn, keys in two shards");

  private static final Contender CAIRN_24_SHARDS =
      new Contender("cairn-24-shards", "", "Cairn, 24 shards");

  private static final List<Section> ALL =
      List.of(
          new Section(
              "three-strong-put",
              "Three nodes, `STRONG` put",
              3,
              Operation.STRONG_PUT,
              List.of(
                  CAIRN,
                  CAIRN_UNARY,
                  CAIRN_24_SHARDS,
                  new Contender("etcd", "", "etcd"),
                  new Contender("rheakv", "", "RheaKV, batching"),
                  new Contender("rheakv", "unbatched", "RheaKV, a call each"),
                  new Contender("redis", "", "Redis, WAIT 2")),
              List.of(CAIRN, CAIRN_UNARY)),
          new Section(
              "three-conditional-put",
              "Three nodes, put if the key has a value",
              3,
              Operation.CONDITIONAL_PUT,
              List.of(
                  CAIRN,
                  new Contender("etcd", "", "etcd, Txn"),
                  new Contender("rheakv", "", "RheaKV, compareAndPut"),
                  new Contender("redis", "", "Redis, script and WAIT 2")),
              List.of(CAIRN)),
          new Section(
              "three-transact",
              "Three nodes, a transaction that reads and writes a key",
              3,
              Operation.TRANSACT,
              List.of(CAIRN, new Contender("etcd", "", "etcd, Txn")),
              List.of(CAIRN)),
          new Section(
              "three-transfer",
              "Three nodes, a transaction that reads and writes two keys",
              3,
              Operation.TRANSFER,
              List.of(CAIRN, CAIRN_TWO_SHARDS, new Contender("etcd", "", "etcd, Txn")),
              List.of(CAIRN, CAIRN_TWO_SHARDS)),
          new Section(
              "three-put-two",
              "Three nodes, a transaction that puts two keys",
              3,
              Operation.PUT_TWO,
              List.of(CAIRN, CAIRN_24_SHARDS),
              List.of(CAIRN)),
          new Section(
              "three-increment",
              "Three nodes, increment",
              3,
              Operation.INCREMENT,
              List.of(CAIRN, new Contender("redis", "", "Redis, INCR and WAIT 2")),
              List.of(CAIRN)),
          new Section(
              "three-watch",
              "Three nodes, a put until a watch reports it",
              3,
              Operation.WATCHED_PUT,
              List.of(CAIRN, new Contender("etcd", "", "etcd, Watch")),
              List.of(CAIRN)),
          new Section(
              "three-eventual-put",
              "Three nodes, `EVENTUAL` put",
              3,
              Operation.EVENTUAL_PUT,
              List.of(CAIRN, new Contender("redis", "", "Redis, no WAIT")),
              List.of(CAIRN)),
          new Section(
              "three-strong-get",
              "Three nodes, `STRONG` get",
              3,
              Operation.STRONG_GET,
              List.of(
                  CAIRN,
                  CAIRN_UNARY,
                  CAIRN_LEASE,
                  CAIRN_24_SHARDS,
                  new Contender("etcd", "", "etcd, linearizable"),
                  new Contender("rheakv", "", "RheaKV, ReadIndex, batching"),
                  new Contender("rheakv", "unbatched", "RheaKV, ReadIndex, a call each")),
              List.of(CAIRN, CAIRN_UNARY)),
          new Section(
              "three-eventual-get",
              "Three nodes, `EVENTUAL` get",
              3,
              Operation.EVENTUAL_GET,
              List.of(
                  CAIRN,
                  new Contender("etcd", "", "etcd, serializable"),
                  new Contender("rheakv", "", "RheaKV, stale, batching"),
                  new Contender("redis", "", "Redis, master")),
              List.of(CAIRN)),
          ycsb("a", "A: half gets, half puts", Operation.YCSB_A),
          ycsb("b", "B: 95 % gets", Operation.YCSB_B),
          ycsb("c", "C: gets alone", Operation.YCSB_C),
          new Section(
              "one-put",
              "One node, durable put",
              1,
              Operation.STRONG_PUT,
              List.of(
                  CAIRN,
                  CAIRN_UNARY,
                  new Contender("etcd", "", "etcd"),
                  new Contender("rheakv", "", "RheaKV, batching"),
                  new Contender("rheakv", "unbatched", "RheaKV, a call each"),
                  new Contender("redis", "", "Redis, pipelined"),
                  new Contender("echo", "", "gRPC echo, stores nothing")),
              List.of(CAIRN, CAIRN_UNARY)),
          new Section(
              "one-get",
              "One node, `STRONG` get",
              1,
              Operation.STRONG_GET,
              List.of(
                  CAIRN,
                  CAIRN_UNARY,
                  new Contender("etcd", "", "etcd, linearizable"),
                  new Contender("rheakv", "", "RheaKV, ReadIndex, batching"),
                  new Contender("redis", "", "Redis, pipelined"),
                  new Contender("echo", "", "gRPC echo, stores nothing")),
              List.of(CAIRN, CAIRN_UNARY)));

  private Plan() {}

  private static Section ycsb(String letter, String title, Operation workload) {
    return new Section(
        "three-ycsb-" + letter,
        "Three nodes, YCSB " + title,
        3,
        workload,
        List.of(
            CAIRN,
            CAIRN_24_SHARDS,
            new Contender("etcd", "", "etcd, linearizable"),
            new Contender("rheakv", "", "RheaKV, ReadIndex, batching"),
            new Contender("redis", "", "Redis, master and WAIT 2")),
        List.of(CAIRN));
  }

  /**
   * Selects the sections with these numbers of nodes, and in them the contenders with these stores.
   *
   * @param only a regular expression for a part of a section's id
   * @return the sections that still have contenders
   */
  static List<Section> of(Set<Integer> nodes, Set<String> stores, Pattern only) {
    return ALL.stream()
        .filter(section -> nodes.contains(section.nodes()) && only.matcher(section.id()).find())
        .map(section -> only(section, stores))
        .filter(section -> !section.contenders().isEmpty())
        .toList();
  }

  private static Section only(Section section, Set<String> stores) {
    return new Section(
        section.id(),
        section.title(),
        section.nodes(),
        section.operation(),
        section.contenders().stream()
            .flatMap(Plan::withValkey)
            .filter(one -> stores.contains(one.store()))
            .toList(),
        section.subjects().stream().filter(one -> stores.contains(one.store())).toList());
  }

  /** Returns the label that a store has in its first section. */
  static String label(String store) {
    return of(Set.of(1, 3), Set.of(store), Pattern.compile("")).get(0).contenders().get(0).label();
  }

  /** Valkey does whatever Redis does. */
  private static Stream<Contender> withValkey(Contender one) {
    String label = one.label().replace("Redis", "Valkey");
    return one.store().equals("redis")
        ? Stream.of(one, new Contender("valkey", one.variant(), label))
        : Stream.of(one);
  }
}
