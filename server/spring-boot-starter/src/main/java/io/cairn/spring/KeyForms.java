package io.cairn.spring;

import static java.util.stream.Collectors.joining;

import io.cairn.client.internal.DecimalText;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.asm.ClassReader;
import org.springframework.asm.ClassVisitor;
import org.springframework.asm.Handle;
import org.springframework.asm.MethodVisitor;
import org.springframework.asm.SpringAsmInfo;
import org.springframework.cache.interceptor.SimpleKey;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Computes the <i>form</i> of a Spring cache key: a text that is the same in every process, and
 * that only equal keys share. {@code CacheKey} stores an entry under its hash. The rules for common
 * types are written down here; {@link KeyFields} finds those of other classes. Stored keys depend
 * on these texts, and instances of earlier releases compute them too, so they must not change.
 */
final class KeyForms {

  static final Set<Class<?>> NUMBERS =
      Set.of(
          Byte.class,
          Short.class,
          Integer.class,
          Long.class,
          Float.class,
          Double.class,
          BigInteger.class,
          BigDecimal.class);

  private static final Set<Class<?>> TEXTS =
      Set.of(
          String.class,
          Character.class,
          Boolean.class,
          UUID.class,
          Currency.class,
          Class.class,
          Method.class);

  /** Ends the walk through a key that contains itself. */
  private static final int MAX_DEPTH = 32;

  private static final ClassValue<Boolean> PLAIN_RECORDS =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return type.isRecord() && GeneratedEquals.isIn(type);
        }
      };

  private KeyForms() {}

  /** Throws an {@link UncacheableKeyException} if a part of the key has no form. */
  static String of(Object key) {
    return of(key, 0);
  }

  private static String of(@Nullable Object part, int depth) {
    return of(part, copy -> copy != null && copy.equals(part) && Objects.equals(part, copy), depth);
  }

  /**
   * Returns the form of a part of a key.
   *
   * @param keepsKeyEqual tells whether the key stays equal with this object in place of the part
   */
  @SuppressWarnings("JavaUtilDate")
  private static String of(
      @Nullable Object part, Predicate<@Nullable Object> keepsKeyEqual, int depth) {
    if (part == null) {
      return "null;";
    }
    Class<?> type = part.getClass();
    String name = type.getName();
    if (depth > MAX_DEPTH) {
      throw new UncacheableKeyException(type);
    } else if (part instanceof ZoneId zone && !(zone instanceof ZoneOffset)) {
      return tagged("java.time.ZoneRegion", zone.getId());
    } else if (NUMBERS.contains(type) || TEXTS.contains(type) || isTime(part)) {
      return tagged(name, textOf(part));
    } else if (part instanceof Enum<?> constant) {
      return tagged(constant.getDeclaringClass().getName(), constant.name());
    } else if (part instanceof Locale locale) {
      return tagged(name, locale + " " + locale.toLanguageTag());
    } else if (part instanceof Date date && name.startsWith("java.")) {
      return name.equals("java.sql.Timestamp")
          ? tagged(name, date.toInstant().toString())
          : tagged("date", Long.toString(date.getTime()));
    } else if (part instanceof Optional<?> optional) {
      return tagged(name, each(optional.stream(), depth));
    } else if (part instanceof List<?> list) {
      return tagged("list", each(list.stream(), depth));
    } else if (part instanceof Set<?> set) {
      return tagged("set", each(set.stream(), depth).sorted());
    } else if (part instanceof Map<?, ?> map) {
      String tag = part instanceof IdentityHashMap ? name : "map";
      return tagged(tag, each(map.entrySet().stream(), depth).sorted());
    } else if (part instanceof Map.Entry<?, ?> entry && !type.isRecord()) {
      return tagged("entry", each(Stream.of(entry.getKey(), entry.getValue()), depth));
    } else if (type == SimpleKey.class) {
      return tagged("arguments", ofArgument(field(part, "params"), depth + 1));
    } else if (PLAIN_RECORDS.get(type)) {
      Stream<?> fields =
          Stream.of(type.getRecordComponents()).map(each -> field(part, each.getName()));
      return tagged(name, each(fields, depth));
    } else if (type.isArray()) {
      throw new UncacheableKeyException(type);
    } else if (part instanceof Collection<?> collection && isOfJdk(type)) {
      String tag = Modifier.isPublic(type.getModifiers()) ? name : "collection";
      return tagged(tag, each(collection.stream(), depth));
    }
    return ofObject(part, keepsKeyEqual, depth);
  }

  /**
   * Returns the form of an object that has no rule of its own, from the fields that its {@code
   * equals} compares. An object that is compared by identity has no equal in another process. But
   * if it has a {@code toString}, it is meant as a value, and all its fields count. That text
   * itself is not used, because it may depend on the locale, the time zone and the JDK of the
   * process.
   */
  private static String ofObject(
      Object part, Predicate<@Nullable Object> keepsKeyEqual, int depth) {
    Class<?> type = part.getClass();
    KeyFields compared = KeyFields.ofOrNull(part, keepsKeyEqual);
    if (compared != null) {
      return tagged(
          compared.type().getName(),
          compared.forms((value, replace) -> ofField(value, replace, depth + 1)));
    }
    KeyFields all = overrides(type, "toString") ? KeyFields.allOrNull(part) : null;
    String form =
        all == null
            ? ClosedParts.formOrNull(part)
            : tagged(type.getName(), all.forms((value, replace) -> ofContent(value, depth + 1)));
    if (form == null) {
      throw new UncacheableKeyException(type);
    }
    return form;
  }

  /**
   * Returns the form of a field of an object that has a {@code toString} but no {@code equals}. The
   * value needs neither method.
   */
  private static String ofContent(Object value, int depth) {
    Class<?> type = value.getClass();
    KeyFields all =
        depth > MAX_DEPTH || overrides(type, "equals", Object.class)
            ? null
            : KeyFields.allOrNull(value);
    return all == null
        ? ofArgument(value, depth)
        : tagged(type.getName(), all.forms((each, replace) -> ofContent(each, depth + 1)));
  }

  /**
   * Returns the form of a field's value. The field's owner may compare it differently from the
   * value's own {@code equals}, such as a set in order, so this tests whether order matters.
   */
  private static String ofField(Object value, Predicate<@Nullable Object> replace, int depth) {
    if (value.getClass().isArray()) {
      List<?> elements = Arrays.asList(ObjectUtils.toObjectArray(value));
      return tagged(
          tagOfArray(value),
          inSimplestOrder(
              elements,
              each -> ofArgument(each, depth + 1),
              order -> replace.test(arrayLike(value, order))));
    } else if (value instanceof List<?> list) {
      return tagged("list", inSimplestOrder(list, each -> of(each, depth + 1), replace::test));
    } else if (value instanceof Set<?> set && hasOrder(set, LinkedHashSet::new, replace)) {
      return tagged("ordered set", each(set.stream(), depth));
    } else if (value instanceof Map<?, ?> map
        && hasOrder(map.keySet(), keys -> inOrder(keys, map), replace)) {
      return tagged("ordered map", each(map.entrySet().stream(), depth));
    }
    return of(value, replace, depth);
  }

  /** Returns the forms of elements: sorted, and without duplicates, as far as the key allows. */
  private static Stream<String> inSimplestOrder(
      List<?> elements, Function<@Nullable Object, String> form, Predicate<List<?>> replace) {
    Map<String, @Nullable Object> byForm = new HashMap<>();
    List<String> given = new ArrayList<>();
    for (Object element : elements) {
      given.add(form.apply(element));
      byForm.put(given.getLast(), element);
    }
    List<String> sorted = given.stream().sorted().toList();
    return Stream.of(sorted.stream().distinct().toList(), sorted)
        .distinct()
        .filter(order ->
            order.equals(given)
                || replace.test(new ArrayList<>(order.stream().map(byForm::get).toList())))
        .findFirst()
        .orElse(given)
        .stream();
  }

  private static Object arrayLike(Object array, List<?> elements) {
    Object copy = Array.newInstance(array.getClass().componentType(), elements.size());
    for (int i = 0; i < elements.size(); i++) {
      Array.set(copy, i, elements.get(i));
    }
    return copy;
  }

  private static String tagOfArray(Object array) {
    return array instanceof Object[] ? "array" : array.getClass().getName();
  }

  private static boolean hasOrder(
      Set<?> elements, Function<List<?>, Object> copy, Predicate<@Nullable Object> replace) {
    List<?> forward = new ArrayList<>(elements);
    return forward.size() > 1
        && replace.test(copy.apply(forward))
        && !replace.test(copy.apply(forward.reversed()));
  }

  private static Object inOrder(List<?> keys, Map<?, ?> map) {
    Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
    keys.forEach(key -> copy.put(key, map.get(key)));
    return copy;
  }

  /** Returns the text of a single value. The JDK's specification fixes it, but for fractions. */
  static String textOf(Object value) {
    return switch (value) {
      case Double number -> DecimalText.of(number.doubleValue());
      case Float number -> DecimalText.of(number.floatValue());
      default -> value.toString();
    };
  }

  private static boolean overrides(Class<?> type, String method, Class<?>... parameters) {
    return ClassUtils.getMethod(type, method, parameters).getDeclaringClass() != Object.class;
  }

  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static boolean isTime(Object part) {
    return (part instanceof TemporalAccessor || part instanceof TemporalAmount)
        && part.getClass().getPackageName().equals("java.time");
  }

  /** Arrays count by their content as arguments and as fields of a class, and nowhere else. */
  private static String ofArgument(@Nullable Object argument, int depth) {
    if (argument == null || !argument.getClass().isArray() || depth > MAX_DEPTH) {
      return of(argument, depth);
    }
    return tagged(
        tagOfArray(argument),
        Stream.of(ObjectUtils.toObjectArray(argument)).map(each -> ofArgument(each, depth + 1)));
  }

  private static Stream<String> each(Stream<?> parts, int depth) {
    return parts.map(part -> of(part, depth + 1));
  }

  private static String tagged(String tag, Stream<String> parts) {
    return tagged(tag, parts.collect(joining()));
  }

  static String tagged(String tag, String content) {
    return tag + ":" + content.length() + ":" + content;
  }

  private static @Nullable Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      var _ = field.trySetAccessible(); // if not, get() throws
      return field.get(owner);
    } catch (ReflectiveOperationException closed) {
      throw new UncacheableKeyException(owner.getClass());
    }
  }

  /** Finds the compiler's {@code equals} in a record. Reflection cannot tell it from another. */
  private static final class GeneratedEquals extends ClassVisitor {

    private boolean found;

    private GeneratedEquals() {
      super(SpringAsmInfo.ASM_VERSION);
    }

    static boolean isIn(Class<?> type) {
      try (InputStream file = type.getResourceAsStream(ClassUtils.getClassFileName(type))) {
        GeneratedEquals search = new GeneratedEquals();
        new ClassReader(file).accept(search, ClassReader.SKIP_DEBUG);
        return search.found;
      } catch (IOException unreadable) {
        return false;
      }
    }

    @Override
    public MethodVisitor visitMethod(
        int access, String method, String type, String signature, String[] exceptions) {
      return new MethodVisitor(api) {
        @Override
        public void visitInvokeDynamicInsn(
            String name, String descriptor, Handle bootstrap, Object... arguments) {
          found |=
              name.equals("equals")
                  && bootstrap.getOwner().equals("java/lang/runtime/ObjectMethods");
        }
      };
    }
  }
}
