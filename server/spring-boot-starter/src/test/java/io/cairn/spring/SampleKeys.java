package io.cairn.spring;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import java.io.File;
import java.math.BigDecimal;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.chrono.JapaneseDate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.data.domain.PageRequest;
import org.springframework.data.domain.Pageable;
import org.springframework.data.domain.Sort;
import org.springframework.util.MimeType;

/** Keys whose classes have an {@code equals} of their own. Many print alike or hash alike. */
final class SampleKeys {

  private SampleKeys() {}

  /** As Lombok and Kotlin generate it, with a lazy hash and a field that is left out. */
  static class Query {
    private final @Nullable Object filter;
    private final int[] years;
    private final Object trace = new Object();
    private int hash;

    Query(@Nullable Object filter, int... years) {
      this.filter = filter;
      this.years = years;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Query that
          && Objects.equals(filter, that.filter)
          && Arrays.equals(years, that.years);
    }

    @Override
    public int hashCode() {
      hash = hash == 0 ? 59 * Objects.hashCode(filter) + Arrays.hashCode(years) : hash;
      return hash;
    }

    @Override
    public String toString() {
      return "Query(" + trace.getClass().getSimpleName() + ")";
    }
  }

  record ById(int id, String name) {
    ById {
      requireNonNull(name);
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof ById that && id == that.id;
    }

    @Override
    public int hashCode() {
      return id;
    }
  }

  /** Compares by name until it has an id. */
  record Entity(@Nullable Long id, String name) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Entity that
          && ((id == null || that.id == null) ? name.equals(that.name) : id.equals(that.id));
    }

    @Override
    public int hashCode() {
      return 0;
    }
  }

  /** Comparisons that are coarser or finer than the value's own. */
  enum Rule {
    IGNORE_CASE((left, right) -> left.toString().equalsIgnoreCase(right.toString())),
    AMOUNT((left, right) -> ((BigDecimal) left).compareTo((BigDecimal) right) == 0),
    TEXT((left, right) -> left.toString().equals(right.toString()));

    @SuppressWarnings("ImmutableEnumChecker")
    private final BiPredicate<Object, Object> test;

    Rule(BiPredicate<Object, Object> test) {
      this.test = test;
    }
  }

  record Compared(Rule rule, Object value) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Compared that
          && rule == that.rule
          && rule.test.test(value, that.value);
    }

    @Override
    public int hashCode() {
      return rule.hashCode();
    }
  }

  /** Returns new objects at each call. */
  static List<Object> all() {
    Set<String> reversed = new TreeSet<>(Comparator.reverseOrder());
    Collections.addAll(reversed, "x", "y");
    List<Object> parts =
        List.of(
            PageRequest.of(0, 10),
            PageRequest.of(1, 10),
            PageRequest.of(0, 10, Sort.by("a", "b")),
            PageRequest.of(0, 10, Sort.by("b", "a")),
            PageRequest.of(0, 10, Sort.by("a", "b").descending()),
            Pageable.unpaged(),
            URI.create("http://example.com/a%2f"),
            URI.create("HTTP://Example.com/a%2F"),
            URI.create("http://example.com/A%2f"),
            Path.of("a"),
            Path.of("b"),
            new File("a"),
            UTF_8,
            UTF_16,
            OptionalInt.of(1),
            OptionalInt.empty(),
            ByteBuffer.wrap(new byte[] {1}),
            ByteBuffer.wrap(new byte[] {2}),
            BitSet.valueOf(new byte[] {1}),
            InetSocketAddress.createUnresolved("example.com", 1),
            JapaneseDate.of(2020, 1, 1),
            MimeType.valueOf("text/plain"),
            MimeType.valueOf("text/html"),
            reversed,
            Set.of("x", "y"),
            new Query("Aa"),
            new Query("BB"),
            new Query("aa"),
            new Query("aa") {},
            new Query(null),
            new Query(""),
            new Query("aa", 2020),
            new Query(DayOfWeek.MONDAY),
            new Query(new LinkedHashSet<>(List.of("a", "b"))),
            new Query(new LinkedHashSet<>(List.of("b", "a"))),
            new Query(new ById(1, "a")),
            new Query(new ById(1, "b")),
            new ById(0, "a"),
            new ById(1, "a"),
            new ById(1, "b"),
            new Entity(1L, "a"),
            new Entity(2L, "a"),
            new Compared(Rule.IGNORE_CASE, "tea"),
            new Compared(Rule.IGNORE_CASE, "Tea"),
            new Compared(Rule.AMOUNT, new BigDecimal("1.0")),
            new Compared(Rule.AMOUNT, new BigDecimal("1.00")),
            new Compared(Rule.TEXT, new ById(1, "a")),
            new Compared(Rule.TEXT, new ById(1, "b")),
            new Compared(Rule.TEXT, new LinkedHashSet<>(List.of("a", "b"))),
            new Compared(Rule.TEXT, new LinkedHashSet<>(List.of("b", "a"))));
    List<Object> keys = new ArrayList<>(parts);
    for (Object part : parts) {
      Collections.addAll(
          keys, new SimpleKey(new Object[] {part}, 1), Map.of("k", List.of(part)), new Query(part));
    }
    return keys;
  }
}
