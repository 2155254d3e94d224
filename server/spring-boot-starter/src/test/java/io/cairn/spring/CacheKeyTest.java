package io.cairn.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.HashMultiset;
import com.google.protobuf.ByteString;
import java.io.File;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.text.NumberFormat;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.chrono.JapaneseDate;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Calendar;
import java.util.Collections;
import java.util.Date;
import java.util.GregorianCalendar;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SimpleTimeZone;
import java.util.TimeZone;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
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

  /**
   * The forms of the JDK's types are written down, so that no JDK and no time zone data move them.
   */
  @Test
  void formsContainNothingOfTheJdksOwn() {
    TimeZone berlin = TimeZone.getTimeZone("Europe/Berlin");
    Calendar calendar = new GregorianCalendar(berlin, Locale.GERMANY);
    calendar.setTimeInMillis(7);
    Map.of(
            berlin,
            "time zone:13:Europe/Berlin",
            calendar,
            "calendar:61:gregory 7 true 2 4 -12219292800000 time zone:13:Europe/Berlin",
            new File("a"),
            "java.io.File:1:a",
            BitSet.valueOf(new byte[] {5}),
            "java.util.BitSet:2:05",
            InetAddress.ofLiteral("127.0.0.1"),
            "address:8:7f000001",
            Pattern.compile("a", 2),
            "java.util.regex.Pattern:3:2 a",
            JapaneseDate.of(1970, 1, 2),
            "chronology date:10:Japanese 1",
            ByteBuffer.allocateDirect(1),
            "java.nio.HeapByteBuffer:2:00",
            new HashMap<>().values(),
            "collection:0:")
        .forEach((key, form) -> assertThat(KeyForms.of(key)).isEqualTo(form));
  }

  /** Instances of release 0.7 read and evict these places. */
  @Test
  void commonFormsAreThoseOfRelease07() {
    assertThat(CacheKey.of("", 2e23).entry()).isEqualTo("2.0E23");
    Map.of(
            2e23,
            "java.lang.Double:6:2.0E23",
            1.1e10f,
            "java.lang.Float:6:1.1E10",
            OptionalDouble.of(2e23),
            "java.util.OptionalDouble:22:OptionalDouble[2.0E23]",
            OptionalInt.empty(),
            "java.util.OptionalInt:17:OptionalInt.empty",
            OptionalLong.of(1),
            "java.util.OptionalLong:15:OptionalLong[1]",
            ZoneId.of("Europe/Berlin"),
            "java.time.ZoneRegion:13:Europe/Berlin",
            Path.of("a"),
            "sun.nio.fs.UnixPath:1:a",
            URI.create("a:b"),
            "java.net.URI:3:a:b",
            StandardCharsets.UTF_8,
            "sun.nio.cs.UTF_8:5:UTF-8")
        .forEach((key, form) -> assertThat(KeyForms.of(key)).isEqualTo(form));
  }

  @Test
  void equalCalendarsShareAnEntryWhateverTheyHaveComputed() {
    Calendar fresh = new GregorianCalendar(2020, Calendar.MAY, 1);
    Calendar used = Calendar.getInstance();
    used.setTimeInMillis(((Calendar) fresh.clone()).getTimeInMillis());
    assertThat(CacheKey.of("", fresh)).isEqualTo(CacheKey.of("", used));
    used.setTimeZone(new SimpleTimeZone(1, used.getTimeZone().getID()));
    assertThat(CacheKey.of("", fresh)).isNotEqualTo(CacheKey.of("", used));
  }

  @Test
  void aKeysOwnTextDoesNotMoveItsEntry() {
    class Amount {
      static Locale localeOfProcess = Locale.US;
      final double value = 1.5;

      @Override
      public String toString() {
        return String.format(localeOfProcess, "%f", value);
      }
    }
    String form = KeyForms.of(new Amount());
    Amount.localeOfProcess = Locale.GERMANY;
    assertThat(KeyForms.of(new Amount())).isEqualTo(form);
  }

  /** Its {@code equals} compares what a function makes of the value. */
  static final class Lenient<T> {
    static Function<Object, Object> essence = value -> value;
    final T value;

    Lenient(T value) {
      this.value = value;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Lenient<?> that
          && essence.apply(value).equals(essence.apply(that.value));
    }

    @Override
    public int hashCode() {
      return 0;
    }
  }

  @SuppressWarnings("unchecked")
  private static <T> void compareBy(Function<T, Object> essence) {
    Lenient.essence = (Function<Object, Object>) essence;
  }

  private static <T> void assertShare(Function<T, Object> essence, T one, T equal, T unequal) {
    compareBy(essence);
    assertThat(CacheKey.of("", new Lenient<>(one)))
        .isEqualTo(CacheKey.of("", new Lenient<>(equal)))
        .isNotEqualTo(CacheKey.of("", new Lenient<>(unequal)));
  }

  private static <T> void assertRefused(Function<T, Object> essence, T one, T equal) {
    compareBy(essence);
    for (T value : List.of(one, equal)) {
      assertThatThrownBy(() -> CacheKey.of("", new Lenient<>(value)), "%s", value)
          .hasMessageContaining("cannot tell");
    }
    assertShare(value -> value, one, one, equal);
  }

  record Edge(String from, int length, String to) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Edge that
          && length == that.length
          && ((from.equals(that.from) && to.equals(that.to))
              || (from.equals(that.to) && to.equals(that.from)));
    }

    @Override
    public int hashCode() {
      return length;
    }
  }

  @Test
  void keysWithALenientEqualsShareAnEntryOrHaveNone() {
    assertShare(Set::copyOf, List.of("a", "b"), List.of("b", "a", "b"), List.of("a"));
    assertShare(HashMultiset::create, List.of(1, 2, 2), List.of(2, 1, 2), List.of(1, 2));
    assertShare(
        all -> Arrays.stream(all).sorted().boxed().toList(),
        new int[] {1, 2},
        new int[] {2, 1},
        new int[] {1});
    assertShare(text -> text.strip().toUpperCase(Locale.ROOT), "tea", " Tea\n", "t ea");
    assertRefused(text -> text.replace("-", ""), "12", "1-2");
    assertRefused(text -> text.replaceAll(" +", " "), "a b", "a  b");
    assertRefused(Integer::valueOf, "7", "007");
    assertRefused(Math::round, 1.0, 1.2);
    assertRefused(millis -> millis / 1_000, 1_000L, 1_999L);
    assertRefused(Instant::getEpochSecond, Instant.EPOCH, Instant.ofEpochMilli(1));
    assertRefused(
        OffsetDateTime::toInstant,
        Instant.EPOCH.atOffset(ZoneOffset.UTC),
        Instant.EPOCH.atOffset(ZoneOffset.MAX));
    assertRefused(
        all -> all.stream().map(text -> text.toLowerCase(Locale.ROOT)).toList(),
        List.of("a"),
        List.of("A"));
    assertThatThrownBy(() -> CacheKey.of("", new Edge("a", 1, "b")))
        .hasMessageContaining("cannot tell");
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
            NumberFormat.getInstance(Locale.ROOT), // whose serialized form differs between JDKs
            cycle)) {
      assertThatThrownBy(() -> CacheKey.of("", List.of(part))).hasMessageContaining("cannot tell");
    }
  }
}
