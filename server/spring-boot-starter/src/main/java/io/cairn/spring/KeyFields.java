package io.cairn.spring;

import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.UUID;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.objenesis.ObjenesisStd;
import org.springframework.objenesis.instantiator.ObjectInstantiator;

/**
 * Finds out which fields of an object in a cache key matter to the key's {@code equals}, so that
 * {@link KeyForms} can build the key's <i>form</i>: a text that equal keys share in every process.
 *
 * <p>The key's own methods cannot provide that text: unequal keys may print alike, and the hash
 * code of an enum differs between processes. So this class experiments on copies. A field is
 * cleared, or given a simpler value, if the key with that change still equals the original. Two
 * keys that are reduced to the same fields both equal one copy, and therefore each other. The key
 * itself is never changed.
 *
 * <p>If the reduced key still equals a copy with a {@linkplain NearValues near value}, or with two
 * fields swapped, its {@code equals} is <i>lenient</i>. Equal keys could then get different forms,
 * and an eviction could miss an entry. Such a key has no form, and is not cached.
 */
final class KeyFields {

  /** The fields of a class, and the way to make an instance from their values. */
  private record Shape(Class<?> type, List<Field> fields, Maker maker) {}

  private interface Maker {
    Object make(@Nullable Object[] values) throws ReflectiveOperationException;
  }

  /** The readable shapes as which an object may be copied: superclasses first, its own last. */
  private static final ClassValue<List<Shape>> SHAPES =
      new ClassValue<>() {
        @Override
        protected List<Shape> computeValue(Class<?> type) {
          return shapesOf(type);
        }
      };

  private final Shape shape;

  /** The field values of the copy, as reduced so far. */
  private final @Nullable Object[] values;

  private final Predicate<@Nullable Object> keepsKeyEqual;

  /** The fields that have no say in the form: those that are blank, or that equals ignores. */
  private final BitSet cleared = new BitSet();

  private KeyFields(Shape shape, Object part, Predicate<@Nullable Object> keepsKeyEqual) {
    this.shape = shape;
    this.keepsKeyEqual = keepsKeyEqual;
    values = new Object[shape.fields.size()];
    try {
      for (int i = 0; i < values.length; i++) {
        values[i] = shape.fields.get(i).get(part);
      }
    } catch (IllegalAccessException impossible) {
      throw new IllegalStateException("A shape has only accessible fields.", impossible);
    }
  }

  /**
   * Returns the fields of a part of a key, or null if they are closed or no copy can stand for it.
   *
   * @param keepsKeyEqual tells whether the key stays equal with this object in place of the part
   */
  static @Nullable KeyFields ofOrNull(Object part, Predicate<@Nullable Object> keepsKeyEqual) {
    return SHAPES.get(part.getClass()).stream()
        .map(shape -> new KeyFields(shape, part, keepsKeyEqual))
        .filter(KeyFields::isEqual)
        .findFirst()
        .orElse(null);
  }

  /** Returns the fields of an object without {@code equals}, or null if they are closed. */
  static @Nullable KeyFields allOrNull(Object part) {
    List<Shape> shapes = SHAPES.get(part.getClass());
    return shapes.isEmpty() ? null : new KeyFields(shapes.getLast(), part, any -> false);
  }

  Class<?> type() {
    return shape.type;
  }

  /**
   * Returns the name and the form of each field that counts.
   *
   * @param form gets a value, and the test of whether another object can take its place
   */
  String forms(BiFunction<Object, Predicate<@Nullable Object>, String> form) {
    // Many entities compare their names if an id is null. Once the name is cleared, such an id can
    // no longer pass for an ignored field, even if we know no other value of its type.
    IntStream.range(0, values.length)
        .boxed()
        .sorted(Comparator.comparing(index -> anotherOrNull(values[index]) == null))
        .forEachOrdered(this::simplify);
    if (IntStream.range(0, values.length).anyMatch(this::isLenientAbout)) {
      throw new UncacheableKeyException(shape.type);
    }
    StringBuilder forms = new StringBuilder();
    for (int i = 0; i < values.length; i++) {
      int index = i;
      Field field = shape.fields.get(i);
      Object value = values[i];
      if (value != null && !Objects.equals(blankOf(field), value)) {
        String name = field.getDeclaringClass().getName() + "." + field.getName();
        forms.append(name).append('=').append(form.apply(value, other -> tryReplace(index, other)));
      }
    }
    return forms.toString();
  }

  /** Returns null, 0 or false. */
  private static @Nullable Object blankOf(Field field) {
    return Array.get(Array.newInstance(field.getType(), 1), 0);
  }

  /**
   * Clears a field if {@code equals} ignores it, and otherwise tries to normalize its value. A
   * blank (null, 0 or false) alone does not prove that a field is ignored: another value must do as
   * well. The exception is a cached hash code, which {@code equals} may compare once it is
   * computed.
   */
  private void simplify(int index) {
    Field field = shape.fields.get(index);
    Object value = values[index];
    Object blank = blankOf(field);
    if (value == null || Objects.equals(blank, value)) {
      // An ignored field may be blank from the start, and would pass for a lenient one.
      cleared.set(index);
      return;
    }
    Predicate<@Nullable Object> replace = other -> tryReplace(index, other);
    boolean isHash =
        field.getType() == int.class && field.getName().toLowerCase(Locale.ROOT).contains("hash");
    Object other = isHash ? null : anotherOrNull(value);
    if (other == null || replace.test(other)) {
      if (replace.test(blank) || (value instanceof String && replace.test(""))) {
        cleared.set(index);
        return;
      }
      var _ = other != null && replace.test(value);
    }
    switch (value) {
      case String text -> {
        String stripped = tryIfOther(text, text.strip(), replace) ? text.strip() : text;
        var _ = tryIfOther(stripped, stripped.toLowerCase(Locale.ROOT), replace);
      }
      case BigDecimal number -> {
        var _ = tryIfOther(number, number.stripTrailingZeros(), replace);
      }
      case null, default -> {}
    }
  }

  private boolean isLenientAbout(int index) {
    if (cleared.get(index)) {
      return false;
    }
    return NearValues.of(values[index]).stream().anyMatch(near -> tryReplace(index, near))
        || IntStream.range(0, index).anyMatch(other -> isEqualIfSwapped(index, other));
  }

  private boolean isEqualIfSwapped(int left, int right) {
    if (cleared.get(right)
        || shape.fields.get(left).getType() != shape.fields.get(right).getType()
        || Objects.deepEquals(values[left], values[right])) {
      return false;
    }
    List<@Nullable Object> all = Arrays.asList(values);
    Collections.swap(all, left, right);
    boolean isEqual = isEqual();
    Collections.swap(all, left, right);
    return isEqual;
  }

  private static boolean tryIfOther(
      Object value, Object simpler, Predicate<@Nullable Object> replace) {
    return !simpler.equals(value) && replace.test(simpler);
  }

  private static @Nullable Object anotherOrNull(@Nullable Object value) {
    return switch (value) {
      case String text -> "x" + text;
      case Long number -> number + 1;
      case Integer number -> number + 1;
      case UUID id -> new UUID(~id.getMostSignificantBits(), 0);
      case null, default -> null;
    };
  }

  /** Keeps the new value if the key stays equal, so that later trials include this change. */
  private boolean tryReplace(int index, @Nullable Object value) {
    Object before = values[index];
    values[index] = value;
    if (isEqual()) {
      return true;
    }
    values[index] = before;
    return false;
  }

  private boolean isEqual() {
    try {
      return keepsKeyEqual.test(shape.maker.make(values));
    } catch (ReflectiveOperationException | RuntimeException | AssertionError refused) {
      return false; // a constructor or equals needs the value
    }
  }

  private static List<Shape> shapesOf(Class<?> type) {
    List<Class<?>> lineage = new ArrayList<>();
    for (Class<?> each = type; each != null; each = each.getSuperclass()) {
      lineage.add(0, each);
    }
    List<Shape> shapes = new ArrayList<>();
    List<Field> fields = new ArrayList<>();
    for (Class<?> each : lineage) {
      List<Field> own =
          Stream.of(each.getDeclaredFields())
              .filter(field -> !Modifier.isStatic(field.getModifiers()))
              .sorted(Comparator.comparing(Field::getName))
              .toList();
      // Fields of the JDK stay closed even if flags open them: all processes must agree on a form.
      boolean isJdk = KeyForms.isOfJdk(each);
      if (!own.stream().allMatch(field -> !isJdk && field.trySetAccessible())) {
        return List.of();
      }
      fields.addAll(own);
      if (!isJdk && !each.isHidden() && !Modifier.isAbstract(each.getModifiers())) {
        List<Field> all = List.copyOf(fields);
        shapes.add(
            new Shape(each, all, each.isRecord() ? byConstructor(each, all) : byFields(each, all)));
      }
    }
    return type.isHidden() || KeyForms.isOfJdk(type) ? List.of() : List.copyOf(shapes);
  }

  private static Maker byFields(Class<?> type, List<Field> fields) {
    ObjectInstantiator<?> blanks = new ObjenesisStd(false).getInstantiatorOf(type);
    return values -> {
      Object copy = blanks.newInstance();
      for (int i = 0; i < values.length; i++) {
        fields.get(i).set(copy, values[i]);
      }
      return copy;
    };
  }

  private static Maker byConstructor(Class<?> type, List<Field> fields) {
    List<String> names = fields.stream().map(Field::getName).toList();
    List<RecordComponent> components = List.of(type.getRecordComponents());
    return values -> {
      Constructor<?> canonical =
          type.getDeclaredConstructor(
              components.stream().map(RecordComponent::getType).toArray(Class<?>[]::new));
      canonical.setAccessible(true);
      return canonical.newInstance(
          components.stream().map(each -> values[names.indexOf(each.getName())]).toArray());
    };
  }
}
