package io.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.math.BigDecimal;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

class CacheKeyTest {

  record Pair(@Nullable Object left, @Nullable Object right) {}

  record ById(int id, String name) {
    @Override
    public final boolean equals(Object other) {
      return other instanceof ById that && id == that.id;
    }

    @Override
    public int hashCode() {
      return id;
    }
  }

  @Test
  @SuppressWarnings("JavaUtilDate")
  void keysShareAnEntryExactlyIfTheyAreEqual() {
    List<@Nullable Object> parts =
        Arrays.asList(
            null,
            "null",
            "",
            "a",
            'a',
            "a, b",
            "b, c",
            "c",
            "1",
            1,
            1L,
            1.0,
            -0.0,
            0.0,
            new BigDecimal("1.0"),
            true,
            "true",
            "\uD800",
            "?",
            "a\u001F",
            new Date(1),
            new Date(2),
            new java.sql.Date(2),
            DayOfWeek.MONDAY,
            "MONDAY",
            LocalDate.EPOCH,
            "1970-01-01",
            List.of(),
            SimpleKey.EMPTY,
            Optional.of(1));
    List<Object> keys = new ArrayList<>(parts.subList(1, parts.size()));
    for (Object left : parts) {
      for (Object right : parts) {
        List<@Nullable Object> both = Arrays.asList(left, right);
        Collections.addAll(
            keys,
            both,
            new ArrayList<>(both),
            new LinkedHashSet<>(both),
            Collections.singletonMap(left, right),
            new Pair(left, right),
            new SimpleKey(left, right),
            new SimpleKey(both.toArray(), new int[] {1}),
            new SimpleKey(both.toArray(), new long[] {1}));
      }
    }
    var sharing =
        keys.stream()
            .collect(Collectors.groupingBy(key -> CacheKey.of("", key), Collectors.toSet()));
    assertThat(sharing.values()).allMatch(each -> each.size() == 1);
    assertThat(sharing.size()).isEqualTo(keys.stream().distinct().count());
  }

  @Test
  void textAndNumbersAreStoredAsTheyPrint() {
    for (Object key : List.of("tea, 1/ü😀", "", "7", 7, -7L, 1e30, new BigDecimal("1E+3"))) {
      assertThat(CacheKey.of("c/", key).entry()).isEqualTo("c/" + key);
    }
  }

  @Test
  void commonSingleValuesStayWhereEarlierReleasesEvictThem() {
    for (Object key : List.of(new UUID(-1, 7), DayOfWeek.MONDAY, LocalDate.EPOCH, true)) {
      CacheKey stored = CacheKey.of("c/", key);
      assertThat(stored.entry()).isEqualTo("c/" + key);
      assertThat(CacheKey.of("c/", key.toString()).type()).isNotEmpty().isNotEqualTo(stored.type());
    }
  }

  @Test
  void anUnknownEqualityIsRefused() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(List.of(cycle));
    for (Object part :
        List.of(
            new Object(),
            new AtomicLong(),
            new ById(1, "a"),
            new Pair(new int[0], 1),
            new TreeSet<>(String.CASE_INSENSITIVE_ORDER),
            cycle)) {
      assertThatThrownBy(() -> CacheKey.of("", List.of(part))).hasMessageContaining("cannot tell");
    }
  }
}
