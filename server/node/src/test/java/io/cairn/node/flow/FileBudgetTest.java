package io.cairn.node.flow;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import io.cairn.files.ConnectionTable;
import io.cairn.storage.KeyValueStore;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class FileBudgetTest {
  private final AtomicLong open = new AtomicLong(100);
  private int share;

  @Test
  void theSharesOfAllStoresFitIntoTheLimit() {
    FileBudget budget = new FileBudget(4_096, open::get);
    for (int shards = 1; shards <= 140; shards++) {
      budget.check(stores(shards));
      assertThat(FileBudget.NODE_FILES + shards * (FileBudget.SHARD_FILES + share))
          .isBetween(1_024, 4_096);
      assertThat(budget.problemOrNull()).isNull();
    }
  }

  @Test
  void tooManyShardsAreAProblemBeforeTheyOpenTheirFiles() {
    FileBudget budget = new FileBudget(1_300, open::get);
    budget.check(stores(100));
    assertThat(budget.problemOrNull()).contains("may open 1300", "up to 2900", "ulimit -n");
    assertThat(share).isEqualTo(FileBudget.MIN_TABLE_FILES);
  }

  @Test
  void soAreTooManyConnectionsWhileTheyLast() {
    FileBudget budget = new FileBudget(1_300, open::get);
    open.set(1_200);
    budget.check(stores(1));
    assertThat(budget.problemOrNull()).contains("has 1200 open");
    open.set(200);
    budget.check(stores(1));
    assertThat(budget.problemOrNull()).isNull();
  }

  @Test
  void connectionsNeverTakeTheFilesThatTheNodeNeeds() {
    FileBudget budget = new FileBudget(1_024, open::get);
    List<Busy> clients = IntStream.range(0, 900).mapToObj(Busy::new).toList();
    assertThat(clients.stream().filter(client -> budget.clients().admit(client, 0)).count())
        .isEqualTo(599);
    open.addAndGet(599);
    budget.check(stores(1));
    assertThat(share).isEqualTo(FileBudget.MIN_TABLE_FILES);
    assertThat(budget.problemOrNull()).contains("refuses connections beyond 599");

    budget.clients().onClosed(clients.getFirst());
    assertThat(budget.clients().admit(clients.get(899), 0)).isTrue();
    budget.check(stores(1));
    assertThat(budget.problemOrNull()).isNull();
  }

  @Test
  void clientsLeaveRoomForTheOtherPorts() {
    FileBudget budget = new FileBudget(1_024, open::get);
    open.set(400);
    budget.check(stores(1));
    ConnectionTable peers = budget.newPeerTable();
    for (int i = 0; i < 1_024; i++) {
      budget.clients().admit(new Busy(i), 0);
      peers.admit(new Busy(i), 0);
    }
    assertThat(open.get() + budget.clients().size() + peers.size() + 64 + 32).isLessThan(1_024);
  }

  private record Busy(int number) implements ConnectionTable.Connection {
    @Override
    public int lastCall() {
      return 1;
    }

    @Override
    public boolean hasOpenCall() {
      return true;
    }

    @Override
    public void close() {
      throw new AssertionError("a connection in use was closed");
    }
  }

  private List<KeyValueStore> stores(int count) {
    return Collections.nCopies(
        count,
        Reflection.newProxy(
            KeyValueStore.class, (proxy, limitOpenFiles, arguments) -> share = (int) arguments[0]));
  }
}
