package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.reflect.Reflection;
import com.google.protobuf.ByteString;
import io.cairn.client.CairnClient;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.ScanOptions;
import io.cairn.client.Tuple;
import io.cairn.test.CairnCluster;
import io.cairn.test.TestNode;
import io.cairn.v1.ChangeRequest;
import io.cairn.v1.SplitShard;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the recipes of the manual as they are printed, side by side, and demands exact results. */
class RecipesTest {

  private static final int THREADS_FOR_EACH_RECIPE = 4;
  private static final List<String> CITIES = List.of("Bern", "Berne", "Oslo", "Rome");

  // The methods of the manual's records

  interface Sessions {
    String logIn(String data);

    @Nullable String load(String id);

    boolean save(String id, String data);

    void logOut(String id);
  }

  interface RateLimiter {
    long admit(String user);
  }

  interface Leaderboard {
    void add(String player, long points);

    List<Map.Entry<String, Long>> top(int count);
  }

  interface Users {
    void save(long id, String name, String city);

    boolean delete(long id);

    SequencedMap<Long, String> inCity(String city, long afterId, int limit);
  }

  /** A load on one recipe, which remembers what the store must have in the end. */
  private interface Load {
    void step(int thread, Random random);

    void verify(DistributedKVStore store);
  }

  @TempDir Path directory;

  @Test
  void theRecipesAreExactOnOneNode() throws Exception {
    try (DistributedKVStore store = DistributedKVStore.open(directory.resolve("data"))) {
      run(store, List.of());
    }
  }

  @Test
  @Tag("cluster")
  @Tag("soak")
  void theRecipesAreExactWhileTheLeaderIsKilledAndShardsSplit() throws Exception {
    try (CairnCluster cluster = CairnCluster.start(3);
        CairnClient client =
            CairnClient.builder()
                .endpoints(cluster.endpoints())
                .deadline(Duration.ofMinutes(1))
                .build()) {
      Runnable killLeader = () -> cluster.leader().kill();
      try {
        run(
            DistributedKVStore.over(client),
            List.of(
                killLeader,
                cluster::startAll,
                () -> split(client, Tuple.of("by-city", "Oslo", 20).pack()),
                () -> split(client, Tuple.of("ranking", 100).pack()),
                () -> split(client, ByteString.copyFromUtf8("session/8").toByteArray()),
                cluster::awaitInSync,
                killLeader));
      } catch (Exception | AssertionError failed) {
        System.out.println(cluster.logs()); // closing the cluster deletes them
        throw failed;
      }
      assertThat(cluster.nodes()).filteredOn(TestNode::isRunning).hasSize(2);
    }
  }

  /** Returns once the new shard exists, because the request only plans the split. */
  private static void split(CairnClient client, byte[] key) {
    ByteString at = ByteString.copyFrom(key);
    client.change(
        ChangeRequest.newBuilder().setSplitShard(SplitShard.newBuilder().setAt(at)).build());
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            client.describe().getShardsList().stream()
                .anyMatch(shard -> shard.getStart().equals(at)));
  }

  /** Each load takes some steps before the first fault, between any two, and after the last. */
  private void run(DistributedKVStore store, List<Runnable> faults) throws Exception {
    JavaSample.compile(
        JavaSample.IMPORTS
            + "import java.util.*;\n"
            + String.join("\n", Markdown.read("docs/use/recipes.md").blocks("java")),
        "public static List<Object> recipes(DistributedKVStore store)",
        "return List.of(sessions, limiter, leaderboard, users);",
        System.getProperty("java.class.path"),
        directory);
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
      Method sample = loader.loadClass("Sample").getMethod("recipes", DistributedKVStore.class);
      List<?> recipes = (List<?>) sample.invoke(null, store);
      List<Load> loads =
          List.of(
              new Logins(as(Sessions.class, recipes.get(0))),
              new Calls(as(RateLimiter.class, recipes.get(1))),
              new Games(as(Leaderboard.class, recipes.get(2))),
              new Moves(as(Users.class, recipes.get(3))));
      try (Workers workers = new Workers(loads)) {
        workers.awaitSteps();
        for (Runnable fault : faults) {
          fault.run();
          workers.awaitSteps();
        }
      }
      loads.forEach(load -> load.verify(store));
    }
  }

  private static <T> T as(Class<T> type, Object recipe) {
    return Reflection.newProxy(
        type,
        (_, called, arguments) -> {
          Method own =
              recipe.getClass().getDeclaredMethod(called.getName(), called.getParameterTypes());
          own.setAccessible(true);
          return own.invoke(recipe, arguments);
        });
  }

  /** Repeats the steps of the loads until it is closed. Any failed call fails the test. */
  private static final class Workers implements AutoCloseable {
    private final ExecutorService pool = Executors.newVirtualThreadPerTaskExecutor();
    private final List<CompletableFuture<Void>> threads = new ArrayList<>();
    private final List<AtomicInteger> stepsOfLoads = new ArrayList<>();
    private volatile boolean isClosed;

    Workers(List<Load> loads) {
      for (Load load : loads) {
        AtomicInteger steps = new AtomicInteger();
        stepsOfLoads.add(steps);
        for (int i = 0; i < THREADS_FOR_EACH_RECIPE; i++) {
          int thread = i;
          start(
              thread,
              random -> {
                load.step(thread, random);
                steps.incrementAndGet();
              });
        }
      }
    }

    private void start(int seed, Consumer<Random> step) {
      Runnable repeat =
          () -> {
            for (Random random = new Random(seed); !isClosed; ) {
              step.accept(random);
            }
          };
      threads.add(CompletableFuture.runAsync(repeat, pool));
    }

    void awaitSteps() {
      stepsOfLoads.forEach(steps -> steps.set(0));
      await()
          .atMost(Duration.ofMinutes(2))
          .until(() ->
              stepsOfLoads.stream().allMatch(steps -> steps.get() >= 40)
                  || threads.stream().anyMatch(CompletableFuture::isDone));
    }

    @Override
    public void close() {
      isClosed = true;
      pool.close();
      threads.forEach(CompletableFuture::join);
    }
  }

  /** Half of the sessions end by a logout that races with a save. */
  private record Logins(Sessions sessions, Map<String, String> open) implements Load {
    Logins(Sessions sessions) {
      this(sessions, new ConcurrentHashMap<>());
    }

    @Override
    public void step(int thread, Random random) {
      String id = sessions.logIn("new");
      assertThat(sessions.load(id)).isEqualTo("new");
      if (random.nextBoolean()) {
        assertThat(sessions.save(id, "of " + id)).isTrue();
        open.put("session/" + id, "of " + id);
      } else {
        CompletableFuture<Void> request =
            CompletableFuture.runAsync(() -> sessions.save(id, "late"), Thread::startVirtualThread);
        sessions.logOut(id);
        request.join();
        assertThat(sessions.save(id, "later")).isFalse();
        assertThat(sessions.load(id)).isNull();
      }
    }

    @Override
    public void verify(DistributedKVStore store) {
      assertThat(store.scan("session/")).isEqualTo(open);
    }
  }

  /** One user after the other makes 130 calls, of which the limit admits 100. */
  private record Calls(RateLimiter limiter, AtomicInteger made, Map<Integer, Integer> admitted)
      implements Load {
    Calls(RateLimiter limiter) {
      this(limiter, new AtomicInteger(), new ConcurrentHashMap<>());
    }

    @Override
    public void step(int thread, Random random) {
      call();
    }

    private void call() {
      int user = made.getAndIncrement() / 130;
      long retryAfterSeconds = limiter.admit("" + user);
      if (retryAfterSeconds == 0) {
        admitted.merge(user, 1, Integer::sum);
      } else {
        assertThat(retryAfterSeconds).isBetween(3_000L, 3_601L);
      }
    }

    @Override
    public void verify(DistributedKVStore store) {
      while (made.get() % 130 != 0) {
        call();
      }
      assertThat(admitted.values()).hasSize(made.get() / 130).containsOnly(100);
      assertThat(store.scan("calls/").values()).hasSize(admitted.size()).containsOnly("100");
    }
  }

  /** All threads add to the same few players. */
  private record Games(Leaderboard board, Map<String, Long> points) implements Load {
    Games(Leaderboard board) {
      this(board, new ConcurrentHashMap<>());
    }

    @Override
    public void step(int thread, Random random) {
      String player = "player " + random.nextInt(12);
      long won = random.nextInt(-90, 110);
      board.add(player, won);
      points.merge(player, won, Long::sum);
      assertThat(board.top(3)).map(best -> -best.getValue()).isSorted();
    }

    @Override
    public void verify(DistributedKVStore store) {
      Comparator<Map.Entry<String, Long>> byPoints = Map.Entry.comparingByValue();
      List<Map.Entry<String, Long>> ranking =
          points.entrySet().stream()
              .sorted(byPoints.thenComparing(Map.Entry::getKey).reversed())
              .toList();
      assertThat(board.top(1_000)).isEqualTo(ranking);
      assertThat(board.top(3)).isEqualTo(ranking.subList(0, 3));
    }
  }

  /** Each thread moves users of its own. A name is its user's city, so a stale index shows. */
  private record Moves(Users users, Map<Long, String> cities) implements Load {
    Moves(Users users) {
      this(users, new ConcurrentHashMap<>());
    }

    @Override
    public void step(int thread, Random random) {
      long id = 1 + thread + THREADS_FOR_EACH_RECIPE * random.nextLong(10);
      String city = CITIES.get(random.nextInt(CITIES.size()));
      if (random.nextInt(5) == 0) {
        assertThat(users.delete(id)).isEqualTo(cities.remove(id) != null);
      } else {
        users.save(id, city, city);
        cities.put(id, city);
        assertThat(users.inCity(city, id - 1, 3))
            .containsKey(id)
            .allSatisfy((_, name) -> assertThat(name).isEqualTo(city));
      }
    }

    @Override
    public void verify(DistributedKVStore store) {
      Map<Long, String> found = new TreeMap<>();
      for (String city : CITIES) {
        SequencedMap<Long, String> page = users.inCity(city, 0, 3);
        for (; !page.isEmpty(); page = users.inCity(city, page.lastEntry().getKey(), 3)) {
          page.keySet().forEach(id -> assertThat(found.put(id, city)).isNull());
        }
      }
      assertThat(found).isEqualTo(cities);
      assertThat(store.scanTuples(ScanOptions.in(Tuple.of("by-city").range())))
          .hasSize(cities.size());
    }
  }
}
