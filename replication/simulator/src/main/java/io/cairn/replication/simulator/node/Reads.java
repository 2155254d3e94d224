package io.cairn.replication.simulator.node;

import io.cairn.replication.core.metadata.ClusterMetadata;
import io.cairn.replication.core.metadata.ShardMetadata;
import io.cairn.replication.core.position.Bound;
import io.cairn.replication.core.position.Frontier;
import io.cairn.replication.core.record.Key;
import io.cairn.replication.core.record.KeySelection;
import io.cairn.replication.core.replica.Consistency;
import io.cairn.replication.core.replica.PendingTail;
import io.cairn.replication.core.replica.ReadBarrier;
import io.cairn.replication.core.replica.SessionRead;
import io.cairn.replication.core.replica.WriteResult;
import io.cairn.replication.simulator.check.Ledger;
import io.cairn.replication.simulator.world.Event;
import io.cairn.replication.simulator.world.Keys;
import io.cairn.replication.simulator.world.Machine;
import io.cairn.replication.simulator.world.SimulatedStore.Versioned;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Serves gets and scans. They look into the pending tail and the store, and STRONG ones may have to
 * wait.
 */
final class Reads {
  private final SimulatedProcess process;
  private final RunningReplica replica;
  private final RequestHandler requests;
  private final Cluster cluster;
  private final Machine machine;
  private final Folder folder;

  Reads(SimulatedProcess process, RunningReplica replica, RequestHandler requests) {
    this.process = process;
    this.replica = replica;
    this.requests = requests;
    cluster = process.cluster;
    machine = replica.machine();
    folder = replica.held.folder;
  }

  /**
   * @param beforeWait null unless the read has already waited for the transactions that may write
   *     the key. One that prepares later may count as later than the read.
   */
  void get(Request.Get get, Consumer<Response> client, Ledger.@Nullable Sight beforeWait) {
    Key key = get.firstKey();
    KeySelection.Range only = KeySelection.Range.only(key);
    Consumer<WriteResult.Refusal> refuse = reason -> client.accept(requests.refusal(reason, key));
    WriteResult.Refusal refusal = refusalOrNull(get.level(), only);
    if (refusal != null) {
      refuse.accept(refusal);
      return;
    }
    Request.Seen seen = get.seen();
    boolean eventual = get.level() == Consistency.EVENTUAL && seen == null;
    if (beforeWait == null && !eventual && machine.transactionMayWrite(key)) {
      Ledger.Sight sight = cluster.truth.ledger.sight(get.key());
      Runnable again = () -> requests.later(() -> get(get, client, sight));
      requests.await(ReadBarrier.applied(Keys.select(only), new PendingRead(false, again, refuse)));
      return;
    }
    SessionRead session = seen == null ? null : sessionOrNull(seen, only);
    if (seen != null && session == null) {
      refuse.accept(WriteResult.Refusal.NOT_LEADER);
      return;
    }
    StrongRead strong = new StrongRead(process, replica, List.of(get.key()));
    if (beforeWait != null) {
      strong.owesOnly(get.key(), beforeWait.due());
    }
    PendingTail.Entry pending = machine.newestPendingOrNull(key);
    Versioned found = find(get.key(), pending);
    Map<String, @Nullable Versioned> saw = Collections.singletonMap(get.key(), found);
    Runnable answer = () -> client.accept(requests.response(null, only, saw));
    long offset = pending == null ? ReadBarrier.NOTHING_PENDING : pending.offset();
    if (eventual) {
      answer.run();
    } else if (seen != null && session != null && session.mayAnswer(offset)) {
      checkSession(seen, saw);
      answer.run();
    } else if (pending == null && process.chance.coin()) {
      getFromDisk(get, strong, client, refuse);
    } else {
      requests.later(() -> strong.confirm(offset, saw, new PendingRead(false, answer, refuse)));
    }
  }

  /** Reads the store late, so that a round may end before. A lone read asks for one first. */
  private void getFromDisk(
      Request.Get get,
      StrongRead strong,
      Consumer<Response> client,
      Consumer<WriteResult.Refusal> refuse) {
    KeySelection.Range only = KeySelection.Range.only(get.firstKey());
    if (process.chance.coin()) {
      strong.beginRound();
    }
    requests.afterDiskRead(() -> {
      if (!stillHas(only)) {
        refuse.accept(WriteResult.Refusal.MOVED);
        return;
      }
      folder.truth.requireKept(get.key(), folder.store);
      Map<String, @Nullable Versioned> saw =
          Collections.singletonMap(get.key(), folder.store.get(get.key()));
      Runnable answer = () -> client.accept(requests.response(null, only, saw));
      strong.confirm(ReadBarrier.NOTHING_PENDING, saw, new PendingRead(false, answer, refuse));
    });
  }

  /** Returns why the replica cannot read these keys now, or null. */
  private WriteResult.@Nullable Refusal refusalOrNull(Consistency level, KeySelection.Range keys) {
    return stillHas(keys) ? machine.readRefusalOrNull(level) : WriteResult.Refusal.MOVED;
  }

  private boolean stillHas(KeySelection.Range keys) {
    ClusterMetadata table = process.shards().table();
    ShardMetadata agreed = table.shards().get(replica.shard());
    return agreed != null && cluster.parts.stillHas(table.keysOf(agreed), keys);
  }

  private @Nullable Versioned find(String key, PendingTail.@Nullable Entry pending) {
    folder.truth.onRead(key, pending, folder.store);
    return pending == null ? folder.store.get(key) : Versioned.ofOrNull(pending);
  }

  private @Nullable SessionRead sessionOrNull(Request.Seen seen, KeySelection.Range keys) {
    return machine.sessionReadOrNull(
        seen.within(Keys.select(keys)), seen.maxStalenessNanos(), process::nanos);
  }

  private void checkSession(Request.Seen seen, Map<String, @Nullable Versioned> saw) {
    process.world.count(Event.SESSION_READS);
    process.world.countIf(seen.maxStalenessMicros() > 0, Event.FRESH_READS);
    saw.forEach((key, found) -> {
      Bound bound = seen.frontier().boundOrNull(Keys.key(key));
      cluster.truth.ledger.requireAsNewAs(key, found, bound == null ? 0 : bound.offset());
      if (seen.maxStalenessMicros() > 0) {
        cluster.truth.ledger.requireFresh(key, found, seen.maxStalenessMicros());
      }
    });
  }

  // Scans

  void scan(Request.Scan scan, Consumer<Response> client) {
    ClusterMetadata table = process.shards().table();
    KeySelection.Range part =
        table.keysOf(Keys.ownerOf(table, scan.firstKey())).ranges().get(0).and(scan.range());
    Request.Seen seen = scan.seen();
    Consistency level = seen == null || isInStore(seen, part) ? scan.level() : Consistency.STRONG;
    Consumer<WriteResult.Refusal> refuse =
        reason -> client.accept(requests.refusal(reason, part.start()));
    WriteResult.Refusal refusal = machine.readRefusalOrNull(level);
    if (refusal != null) {
      refuse.accept(refusal);
    } else if (level == Consistency.STRONG) {
      long epoch = replica.status().epoch();
      long logEnd = replica.status().logEndOffset();
      long committedEnd = cluster.truth.shard(replica.shard()).committed().endOffset();
      Runnable readable =
          () -> {
            // The log of an earlier epoch may have been cut while the scan was on its way.
            boolean sameLog = replica.status().epoch() == epoch;
            replica.checks().onStrongScan(Math.max(committedEnd, sameLog ? logEnd : 0));
            requests.later(() -> scan(part, false, null, client));
          };
      requests.await(
          ReadBarrier.applied(Keys.select(part), new PendingRead(false, readable, refuse)));
    } else if (seen == null) {
      requests.later(() -> scan(part, true, null, client));
    } else {
      scan(part, false, seen, client);
    }
  }

  private boolean isInStore(Request.Seen seen, KeySelection.Range part) {
    SessionRead read = sessionOrNull(seen, part);
    return read != null
        && machine.isInStore(read, seen.within(Keys.select(part)), seen.maxStalenessNanos());
  }

  private void scan(
      KeySelection.Range part,
      boolean pendingToo,
      Request.@Nullable Seen seen,
      Consumer<Response> client) {
    WriteResult.Refusal refusal = refusalOrNull(Consistency.EVENTUAL, part);
    if (refusal != null) {
      client.accept(requests.refusal(refusal, part.start()));
      return;
    }
    Map<String, @Nullable Versioned> saw = new TreeMap<>();
    for (String key : Keys.within(Keys.select(part))) {
      if (pendingToo) {
        saw.put(key, find(key, machine.newestPendingOrNull(Keys.key(key))));
      } else {
        folder.truth.requireKept(key, folder.store);
        saw.put(key, folder.store.get(key));
      }
    }
    if (seen != null) {
      checkSession(seen, saw);
    }
    Bound read = new Bound(replica.shard(), replica.status().epoch(), folder.store.appliedOffset());
    client.accept(requests.response(null, part, saw, Frontier.of(part, read)));
  }
}
