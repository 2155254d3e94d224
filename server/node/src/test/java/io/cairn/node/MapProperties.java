package io.cairn.node;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.Iterables;
import io.cairn.client.CairnClient;
import io.cairn.client.Codec;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.InvalidRequestException;
import io.cairn.files.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AfterContainer;
import net.jqwik.api.lifecycle.BeforeContainer;
import org.jspecify.annotations.Nullable;

/** The store's map against {@link ConcurrentHashMap}, and with other writers. */
@SuppressWarnings("NullAway.Init")
class MapProperties {

  /** A StringBuilder is mutable and has no equals. Its older form begins with a blank. */
  private static final Codec<StringBuilder> BUILDERS =
      Codec.ofText(StringBuilder::toString, text -> new StringBuilder(text.strip()));

  private static final AtomicInteger MAPS = new AtomicInteger();
  private static final AtomicInteger REQUESTS = new AtomicInteger();
  private static Path directory;
  private static CairnNode node;
  private static DistributedKVStore store;

  @BeforeContainer
  static void start() throws IOException {
    directory = Files.createTempDirectory("cairn-map");
    node = TestNodes.start(directory);
    store =
        DistributedKVStore.over(
            TestNodes.clientOf(node)
                .listener((call, nanos, retries, failure) -> REQUESTS.incrementAndGet())
                .build());
  }

  @AfterContainer
  static void stop() throws IOException {
    store.close();
    node.close();
    DurableFiles.delete(directory);
  }

  enum Method {
    GET,
    GET_OR_DEFAULT,
    CONTAINS,
    SIZE,
    PUT,
    PUT_ALL,
    PUT_IF_ABSENT,
    REMOVE,
    REMOVE_IF_SAME,
    REPLACE,
    REPLACE_IF_SAME,
    REPLACE_ALL,
    COMPUTE,
    COMPUTE_IF_ABSENT,
    COMPUTE_IF_PRESENT,
    MERGE,
    CLEAR,
    SET_VALUE,
    KEYS_REMOVE,
    KEYS_REMOVE_ALL,
    KEYS_RETAIN_ALL,
    KEYS_REMOVE_IF,
    VALUES_REMOVE_ALL,
    VALUES_RETAIN_ALL,
    VALUES_REMOVE,
    VALUES_REMOVE_IF,
    ENTRIES_REMOVE_ALL,
    ENTRIES_RETAIN_ALL,
    ENTRIES_REMOVE_IF,
    ITERATOR_REMOVE,
    TO_ARRAY
  }

  /** The flag chooses between two variants of a method, such as with a writer in between. */
  record Step(Method method, int key, boolean flag, boolean interrupted) {}

  @Provide
  Arbitrary<List<Step>> steps() {
    Arbitrary<Boolean> flags = Arbitraries.of(false, true);
    return Combinators.combine(
            Arbitraries.of(Method.class), Arbitraries.of(0, 1, 2, 3), flags, flags)
        .as(Step::new)
        .list()
        .ofSize(8);
  }

  @Property(tries = 50)
  void answersAsAConcurrentHashMap(@ForAll("steps") List<Step> steps) {
    String prefix = MAPS.incrementAndGet() + "/";
    ConcurrentMap<Integer, StringBuilder> map = store.map(prefix, Codec.INTEGER, BUILDERS);
    ConcurrentMap<Integer, StringBuilder> model = new ConcurrentHashMap<>();
    Map<Integer, String> older = Map.of(0, " a", 1, " b", 2, " c");
    store.map(prefix, Codec.INTEGER, Codec.TEXT).putAll(older);
    older.forEach((key, text) -> model.put(key, new StringBuilder(text.strip())));
    int number = 0;
    for (Step step : steps) {
      String text = "v" + number++;
      assertThat(outcome(map, step, text)).as("%s", step).isEqualTo(outcome(model, step, text));
    }
  }

  private static String outcome(ConcurrentMap<Integer, StringBuilder> map, Step step, String text) {
    if (step.interrupted) {
      Thread.currentThread().interrupt();
    }
    try {
      return apply(map, step, new StringBuilder(text)) + " " + map;
    } finally {
      assertThat(Thread.interrupted()).isEqualTo(step.interrupted);
    }
  }

  @SuppressWarnings({
    "CollectionUndefinedEquality",
    "CollectionIncompatibleType"
  }) // that is the point
  private static @Nullable Object apply(
      ConcurrentMap<Integer, StringBuilder> map, Step step, StringBuilder value) {
    int key = step.key;
    StringBuilder read = map.getOrDefault(key, value);
    StringBuilder expected = step.flag ? read : value;
    Map.Entry<Integer, StringBuilder> entry = Map.entry(key, expected);
    return switch (step.method) {
      case GET -> map.get(step.flag ? (Object) key : "another type");
      case GET_OR_DEFAULT -> read;
      case CONTAINS ->
          List.of(
              map.containsKey(key), map.containsValue(expected), map.entrySet().contains(entry));
      case SIZE ->
          List.of(
              map.size(),
              map.isEmpty(),
              map.keySet().hashCode(),
              map.keySet().equals(Set.of(0, 1, 2)));
      case PUT -> map.put(key, value);
      case PUT_ALL -> run(() -> map.putAll(Map.of(key, value)));
      case PUT_IF_ABSENT -> map.putIfAbsent(key, value);
      case REMOVE -> map.remove(key);
      case REMOVE_IF_SAME -> map.remove(key, expected);
      case REPLACE -> map.replace(key, value);
      case REPLACE_IF_SAME -> map.replace(key, expected, value);
      case REPLACE_ALL -> run(() -> map.replaceAll((each, old) -> old.append('+')));
      case COMPUTE -> map.compute(key, (each, old) -> step.flag ? null : value.append(old));
      case COMPUTE_IF_ABSENT -> map.computeIfAbsent(key, each -> step.flag ? null : value);
      case COMPUTE_IF_PRESENT ->
          map.computeIfPresent(key, (each, old) -> step.flag ? null : old.append(value));
      case MERGE -> map.merge(key, value, (old, given) -> step.flag ? null : old.append(given));
      case CLEAR -> run(map.values()::clear);
      case SET_VALUE ->
          run(() -> map.entrySet().forEach(each -> each.setValue(each.getValue().append('='))));
      case KEYS_REMOVE -> map.keySet().remove(key);
      case KEYS_REMOVE_ALL -> map.keySet().removeAll(Set.<Object>of(key, "another type"));
      case KEYS_RETAIN_ALL -> map.keySet().retainAll(List.of(0, key));
      case KEYS_REMOVE_IF ->
          map.keySet().removeIf(each -> each == key && writeBetween(map, step, value));
      case VALUES_REMOVE -> map.values().remove(expected);
      case VALUES_REMOVE_ALL -> map.values().removeAll(List.of(expected));
      case VALUES_RETAIN_ALL -> map.values().retainAll(List.of(read));
      case VALUES_REMOVE_IF ->
          map.values()
              .removeIf(each -> each.compareTo(read) == 0 && writeBetween(map, step, value));
      case ENTRIES_REMOVE_ALL -> map.entrySet().removeAll(List.of(entry));
      case ENTRIES_RETAIN_ALL -> map.entrySet().retainAll(List.of(entry));
      case ENTRIES_REMOVE_IF ->
          map.entrySet().removeIf(each -> each.getKey() == key && writeBetween(map, step, value));
      case ITERATOR_REMOVE -> Iterables.getFirst(Iterables.consumingIterable(map.values()), null);
      case TO_ARRAY -> List.of(new ArrayList<>(map.entrySet()), map.values().stream().toList());
    };
  }

  private static boolean run(Runnable call) {
    call.run();
    return true;
  }

  private static boolean writeBetween(
      Map<Integer, StringBuilder> map, Step step, StringBuilder value) {
    return !step.flag || map.put(step.key, value) != null;
  }

  @Example
  void aViewNeverRemovesAValueThatItHasNotShown() {
    Map<String, String> map = store.map("state/", Codec.TEXT, Codec.TEXT);
    map.putAll(Map.of("a", "idle", "b", "idle"));
    Iterator<String> values = map.values().iterator();
    values.next();
    map.put("b", "active");
    values.next();
    values.remove();
    assertThat(map.values().removeIf(each -> each.equals("idle") && map.put("a", "active") != null))
        .isFalse();
    assertThat(map).isEqualTo(Map.of("a", "active", "b", "active"));
  }

  @Example
  void anIteratorRemovesWhatItsOwnLoopHasRewritten() {
    Map<String, String> jobs = store.map("jobs/", Codec.TEXT, Codec.TEXT);
    jobs.putAll(Map.of("a", "new", "b", "new"));
    Iterator<Map.Entry<String, String>> each = jobs.entrySet().iterator();
    jobs.replace(each.next().getKey(), "new", "taken");
    each.remove();
    String second = each.next().getKey();
    CompletableFuture.runAsync(() -> jobs.put(second, "again"), task -> new Thread(task).start())
        .join();
    jobs.replace(second, "new", "taken");
    each.remove();
    assertThat(jobs).isEqualTo(Map.of("b", "again"));
  }

  @Example
  void anIteratorRemovesWhatItCannotDecode() {
    Map<Long, Long> map = store.map("mixed/", Codec.LONG, Codec.LONG);
    store.map("mixed/", Codec.TEXT, Codec.TEXT).putAll(Map.of("1", "1", "2", "two", "three", "3"));
    for (Iterator<?> each = map.entrySet().iterator(); each.hasNext(); ) {
      if (catchThrowable(each::next) != null) {
        each.remove();
      }
    }
    assertThat(map).isEqualTo(Map.of(1L, 1L));
  }

  @Example
  void aRepeatedMergeGetsItsValueUnchanged() {
    Map<String, StringBuilder> map = store.map("merge/", Codec.TEXT, BUILDERS);
    store.put("merge/k", "a");
    map.merge(
        "k",
        new StringBuilder("x"),
        (old, given) -> {
          map.replace("k", new StringBuilder("a"), new StringBuilder("b"));
          return given.append(old);
        });
    assertThat(store.get("merge/k")).isEqualTo("xb");
  }

  @Example
  void anUnreadableValueStaysUntilItsKeyIsRemoved() {
    Map<String, Long> map = store.map("old/", Codec.TEXT, Codec.LONG);
    store.put("old/k", "seven");
    assertThatThrownBy(() -> map.put("k", 7L)).isInstanceOf(NumberFormatException.class);
    assertThatThrownBy(() -> map.remove("k")).isInstanceOf(NumberFormatException.class);
    assertThat(store.get("old/k")).isEqualTo("seven");
    assertThat(map.keySet().removeIf("k"::equals)).isTrue();
  }

  @Example
  void threadsThatPutOneKeyNeedAboutOneRequestEach() {
    Map<String, Integer> map = store.map("hot/", Codec.TEXT, Codec.INTEGER);
    map.put("k", -1);
    Set<Integer> replaced = ConcurrentHashMap.newKeySet();
    REQUESTS.set(0);
    IntStream.range(0, 100)
        .mapToObj(thread ->
            CompletableFuture.runAsync(
                () ->
                    IntStream.range(0, 5)
                        .forEach(i -> replaced.add(requireNonNull(map.put("k", 5 * thread + i)))),
                task -> new Thread(task).start()))
        .toList()
        .forEach(CompletableFuture::join);
    assertThat(REQUESTS).hasValueLessThan(1_500);
    assertThat(replaced).hasSize(500).doesNotContain(map.get("k"));
  }

  @Example
  void putAllSendsBeforeItHasAnswers() {
    AtomicInteger encoded = new AtomicInteger();
    AtomicInteger mostAhead = new AtomicInteger();
    Codec<String> counting =
        Codec.ofText(
            text -> {
              mostAhead.accumulateAndGet(encoded.incrementAndGet() - REQUESTS.get(), Math::max);
              return text;
            },
            text -> text);
    Map<Integer, String> map = store.map("all/", Codec.INTEGER, counting);
    Map<Integer, String> entries = new TreeMap<>();
    IntStream.range(0, 2_500).forEach(i -> entries.put(i, "v"));
    REQUESTS.set(0);
    map.putAll(entries);
    assertThat(mostAhead).hasValueGreaterThan(2);
    assertThat(Set.copyOf(map.keySet())).isEqualTo(entries.keySet());
    assertThatThrownBy(() -> map.putAll(Map.of(1, "v".repeat(2 << 20))))
        .isInstanceOf(InvalidRequestException.class);
  }

  @Example
  void theClientsEventLoopIsRefusedInsteadOfBlocked() {
    Map<String, String> map = store.map("loop/", Codec.TEXT, Codec.TEXT);
    CairnClient client = store.client();
    for (Runnable call :
        List.<Runnable>of(
            () -> map.put("k", "v"),
            () -> map.putAll(Map.of("k", "v")),
            () -> map.values().remove("v"))) {
      Throwable thrown = null;
      while (thrown == null) { // an early answer runs the callback on this thread
        thrown =
            client
                .async()
                .status()
                .thenApply(
                    status -> client.mayBlock() ? null : requireNonNull(catchThrowable(call::run)))
                .join();
      }
      assertThat(thrown).hasMessageContaining("must not make a blocking call");
    }
  }
}
