package io.cairn.cli.bench;

import com.google.common.collect.Iterators;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.cairn.client.AsyncCairnClient;
import io.cairn.client.CairnClient;
import io.cairn.client.CloseableIterator;
import io.cairn.client.KeyValue;
import io.cairn.client.ScanOptions;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Sends operations to nodes through several clients, round-robin. Each running scan uses one
 * thread, because the client offers scans only as blocking iterators.
 */
final class ClientTarget implements BenchTarget, AutoCloseable {

  /** The most scans at the same time: as many as a node admits by default. */
  static final int MAX_SCANS = 64;

  private final List<CairnClient> clients;
  private final KeySpace keys;
  private final int scanLength;
  private final ExecutorService scanners;
  private int turn;

  /**
   * @param clients the clients to use in turn; {@link #close} does not close them
   * @param scanLength entries that a scan reads
   */
  ClientTarget(List<CairnClient> clients, KeySpace keys, int scanLength) {
    this.clients = clients;
    this.keys = keys;
    this.scanLength = scanLength;
    ThreadPoolExecutor pool =
        new ThreadPoolExecutor(
            MAX_SCANS,
            MAX_SCANS,
            10,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(),
            new ThreadFactoryBuilder().setNameFormat("cairn-bench-scan").setDaemon(true).build());
    pool.allowCoreThreadTimeOut(true);
    this.scanners = pool;
  }

  @Override
  public CompletableFuture<?> send(Request request) {
    CairnClient client = clients.get(turn);
    turn = (turn + 1) % clients.size();
    AsyncCairnClient async = client.async();
    Mix.Share share = request.share();
    return switch (share.kind()) {
      case GET -> async.get(request.key(), share.level());
      case PUT -> async.put(request.key(), request.value(), share.level());
      case DELETE -> async.delete(request.key(), share.level());
      case SCAN -> CompletableFuture.supplyAsync(() -> scan(client, request), scanners);
    };
  }

  private int scan(CairnClient client, Request request) {
    ScanOptions options =
        ScanOptions.in(keys.startingAt(request.key()))
            .limit(scanLength)
            .at(request.share().level());

    try (CloseableIterator<KeyValue> found = client.scan(options)) {
      return Iterators.size(found);
    }
  }

  @Override
  public void close() {
    scanners.shutdown();
  }
}
