package io.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.URI;
import java.time.DayOfWeek;
import java.time.LocalDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Date;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.cache.interceptor.SimpleKey;

class CacheKeyTest {

  static class Numbers {
    final int[] all;

    Numbers(int... all) {
      this.all = all;
    }
  }

  static class Account {
    final Numbers numbers;

    Account(int number) {
      numbers = new Numbers(number);
    }

    @Override
    public String toString() {
      return "account of " + numbers.all.length;
    }
  }

  /** Compares by name until it has an id. */
  record Customer(@Nullable Object id, String name) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Customer that
          && ((id == null || that.id == null) ? name.equals(that.name) : id.equals(that.id));
    }

    @Override
    public int hashCode() {
      return 0;
    }
  }

  record Pair(@Nullable Object left, @Nullable Object right) {}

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

  /** Instances of release 0.4 read and evict these places. */
  @Test
  void hashesAreThoseOfRelease04() {
    assertThat(CacheKey.of("c/", new SimpleKey("a", List.of(1L), new int[] {2})).entry())
        .isEqualTo("c/\u001F" + "3ec449c4e9f667bdf6785b828878681ecec082692f7002774812fff061dbcb26");
  }

  @Test
  @SuppressWarnings("UnnecessaryStringBuilder") // a text without equals
  void aClassWithOnlyATextIsComparedByItsContent() {
    for (IntFunction<Object> key :
        List.<IntFunction<Object>>of(
            Account::new,
            AtomicLong::new,
            id -> new StringBuilder().append(id),
            id -> new ArrayDeque<>(List.of(id)),
            id -> Pattern.compile("a", id))) {
      assertThat(CacheKey.of("", key.apply(1)))
          .isEqualTo(CacheKey.of("", key.apply(1)))
          .isNotEqualTo(CacheKey.of("", key.apply(2)));
    }
  }

  @Test
  void entitiesWithOneNameAreToldApartByAnIdOfAnyType() {
    for (IntFunction<Object> id :
        List.<IntFunction<Object>>of(
            number -> new Pair(number, null),
            number -> (short) number,
            BigInteger::valueOf,
            BigDecimal::valueOf,
            DayOfWeek::of,
            number -> URI.create("urn:" + number))) {
      assertThat(CacheKey.of("", new Customer(id.apply(1), "Smith")))
          .as("%s", id.apply(1))
          .isEqualTo(CacheKey.of("", new Customer(id.apply(1), "Jones")))
          .isNotEqualTo(CacheKey.of("", new Customer(id.apply(2), "Smith")));
    }
  }

  /** The equals of a {@link ByteString} compares the hash codes if both are already computed. */
  @Test
  void aRememberedHashCodeDoesNotMoveTheEntry() {
    ByteString key = ByteString.copyFromUtf8("tea");
    CacheKey before = CacheKey.of("", key);
    var _ = key.hashCode();
    assertThat(CacheKey.of("", key)).isEqualTo(before);
  }

  @Test
  void anUnknownEqualityIsRefused() {
    List<Object> cycle = new ArrayList<>();
    cycle.add(List.of(cycle));
    for (Object part :
        List.of(
            new Object(),
            new SampleKeys.Query(new Object()),
            (Runnable) () -> {},
            new Pair(new int[0], 1),
            cycle)) {
      assertThatThrownBy(() -> CacheKey.of("", List.of(part))).hasMessageContaining("cannot tell");
    }
  }
}
