package io.cairn.compare.interfaces;

import java.util.Locale;

/**
 * The servers that a contender calls.
 *
 * @param purpose distinguishes clusters of one product that must not share their data
 */
record Cluster(Product product, int nodes, boolean hasTls, String purpose) {
  /** The stores. The last two run within the client's process. */
  enum Product {
    CAIRN("Cairn"),
    VALKEY("Valkey"),
    ETCD("etcd"),
    EMBEDDED("Cairn"),
    ROCKSDB("RocksDB");

    final String label;

    Product(String label) {
      this.label = label;
    }

    String id() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  static final Cluster CAIRN = new Cluster(Product.CAIRN, 1, false, "");
  static final Cluster VALKEY = new Cluster(Product.VALKEY, 1, false, "");
  static final Cluster ETCD = new Cluster(Product.ETCD, 1, false, "");
  static final Cluster EMBEDDED = new Cluster(Product.EMBEDDED, 0, false, "");
  static final Cluster ROCKSDB = new Cluster(Product.ROCKSDB, 0, false, "");

  Cluster withTls() {
    return new Cluster(product, nodes, true, purpose);
  }

  Cluster withThreeNodes() {
    return new Cluster(product, 3, hasTls, purpose);
  }

  Cluster onlyFor(String newPurpose) {
    return new Cluster(product, nodes, hasTls, newPurpose);
  }

  /** True for the single nodes that many groups call, and that stay warm between them. */
  boolean isShared() {
    return nodes == 1 && !hasTls && purpose.isEmpty();
  }
}
