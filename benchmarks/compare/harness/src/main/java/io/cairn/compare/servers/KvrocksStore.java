package io.cairn.compare.servers;

import io.cairn.compare.process.Hosts;
import io.cairn.compare.process.Limits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Kvrocks with a write-ahead log that is fsynced before each answer, on replicas too. The first
 * server is the master.
 *
 * @param hasBlobFiles true to keep values from 512 bytes on outside the LSM tree
 * @param settings further settings of each node, as NAME=VALUE
 */
public record KvrocksStore(Installation installation, boolean hasBlobFiles, List<String> settings)
    implements Store {

  @Override
  public String name() {
    return hasBlobFiles ? "kvrocks-blob" : "kvrocks";
  }

  @Override
  public String module() {
    return "redis";
  }

  @Override
  public String version() throws IOException {
    return Installation.firstLine("kvrocks", "--version")
        + ", Lettuce "
        + installation.libraryVersion(module(), "lettuce-core");
  }

  @Override
  public List<Server> start(Hosts hosts, Path directory, int nodes) throws IOException {
    List<Integer> ports = Ports.of(directory, nodes);
    List<Server> servers = new ArrayList<>();
    for (int i = 0; i < nodes; i++) {
      Path data = Files.createDirectories(directory.resolve("node-" + i));
      Map<String, Object> all = tuning(hosts);
      all.put("bind", Ports.HOST);
      all.put("port", ports.get(i));
      all.put("dir", data);
      all.put("log-dir", "stdout");
      if (i > 0) {
        all.put("slaveof", Ports.HOST + " " + ports.get(0));
      }
      settings.stream().map(text -> text.split("=", 2)).forEach(pair -> all.put(pair[0], pair[1]));
      Path config = directory.resolve("node-" + i + ".conf");
      Files.write(
          config, all.entrySet().stream().map(one -> one.getKey() + " " + one.getValue()).toList());
      servers.add(
          new Server(
              hosts.start(name() + " " + i, List.of("kvrocks", "-c", config.toString()), data),
              Ports.endpoint(ports.get(i))));
    }
    return servers;
  }

  private Map<String, Object> tuning(Hosts hosts) {
    Map<String, Object> all = new LinkedHashMap<>();
    all.put("rocksdb.write_options.sync", "yes");
    all.put("replication-group-sync", "no");
    all.put("rocksdb.compression", "no"); // the values are incompressible
    all.put("rocksdb.rate_limiter_auto_tuned", "no");
    all.put("rocksdb.wal_ttl_seconds", 30); // by default it keeps up to 16 GB for its replicas
    all.put(
        "redis-cursor-compatible", "no"); // a cursor is then a key, so a scan can begin anywhere
    all.put("lua-strict-key-accessing", "yes"); // scripts then lock their keys, not the server
    Limits limits = hosts.limitsOrNull();
    if (limits != null) {
      all.put("rocksdb.block_cache_size", limits.memoryMib() / 4);
      all.put("rocksdb.block_size", 4096); // by default a get reads 16 KiB from the disk
    }
    if (hasBlobFiles) {
      all.put("rocksdb.enable_blob_files", "yes");
      all.put("rocksdb.min_blob_size", 512);
      // The tables hold only keys, so the tree is small.
      all.put("rocksdb.max_bytes_for_level_base", 16 << 20);
      all.put("rocksdb.target_file_size_base", 4);
      // Less garbage collection, which lets the store grow to about twice its live data.
      all.put("rocksdb.blob_garbage_collection_age_cutoff", 10);
    }
    return all;
  }

  @Override
  public String clientClass() {
    return "io.cairn.compare.redis.KvrocksTarget";
  }
}
