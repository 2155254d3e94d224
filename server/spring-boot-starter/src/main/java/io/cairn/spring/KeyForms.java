package io.cairn.spring;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Lists;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Currency;
import java.util.Date;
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
 * Writes a cache key as a text that is the same in every process, and that only equal keys share.
 * The rules of common types are written down here; {@link KeyFields} finds those of other classes.
 * Stored keys depend on these texts, and instances of earlier releases compute them too.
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

  /** Throws an {@link IllegalArgumentException} that names the part of the key that has no form. */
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
      throw unknown(type);
    } else if (NUMBERS.contains(type) || TEXTS.contains(type) || isTime(part)) {
      return tagged(name, part.toString());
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
      throw unknown(type);
    } else if (part instanceof Collection<?> collection && isOfJdk(type)) {
      return tagged(name, each(collection.stream(), depth));
    }
    return ofObject(part, keepsKeyEqual, depth);
  }

  /**
   * An object that is compared by identity has no equal in another process. If it has a {@code
   * toString}, as release 0.3 asked of a key, then its text and all of its content stand for it.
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
    boolean hasText = overrides(type, "toString");
    KeyFields all = KeyFields.allOrNull(part);
    if (all != null && hasText) {
      return tagged(
          type.getName(),
          tagged("text", part.toString())
              + all.forms((value, replace) -> ofContent(value, depth + 1)));
    }
    String content =
        all == null && (hasText || overrides(type, "equals", Object.class))
            ? ClosedParts.contentOrNull(part)
            : null;
    if (content == null) {
      throw unknown(type);
    }
    return tagged(type.getName(), content);
  }

  /** A field of an object that only has a text. Its value needs neither a text nor an equals. */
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

  /** The owner of a field may compare more of its value than the value's own equals does. */
  private static String ofField(Object value, Predicate<@Nullable Object> replace, int depth) {
    if (value.getClass().isArray()) {
      return ofArgument(value, depth);
    } else if (value instanceof Set<?> set && hasOrder(set, LinkedHashSet::new, replace)) {
      return tagged("ordered set", each(set.stream(), depth));
    } else if (value instanceof Map<?, ?> map
        && hasOrder(map.keySet(), keys -> inOrder(keys, map), replace)) {
      return tagged("ordered map", each(map.entrySet().stream(), depth));
    }
    return of(value, replace, depth);
  }

  private static boolean hasOrder(
      Set<?> elements, Function<List<?>, Object> copy, Predicate<@Nullable Object> replace) {
    List<?> forward = new ArrayList<>(elements);
    return forward.size() > 1
        && replace.test(copy.apply(forward))
        && !replace.test(copy.apply(Lists.reverse(forward)));
  }

  private static Object inOrder(List<?> keys, Map<?, ?> map) {
    Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
    keys.forEach(key -> copy.put(key, map.get(key)));
    return copy;
  }

  static boolean overrides(Class<?> type, String method, Class<?>... parameters) {
    return ClassUtils.getMethod(type, method, parameters).getDeclaringClass() != Object.class;
  }

  static boolean isOfJdk(Class<?> type) {
    ClassLoader loader = type.getClassLoader();
    return loader == null || loader.equals(ClassLoader.getPlatformClassLoader());
  }

  private static boolean isTime(Object part) {
    return (part instanceof TemporalAccessor
            || part instanceof TemporalAmount
            || part instanceof ZoneId)
        && part.getClass().getPackageName().equals("java.time");
  }

  /** Arrays count by their content as arguments and as fields of a class, and nowhere else. */
  private static String ofArgument(@Nullable Object argument, int depth) {
    if (argument == null || !argument.getClass().isArray() || depth > MAX_DEPTH) {
      return of(argument, depth);
    }
    return tagged(
        argument instanceof Object[] ? "array" : argument.getClass().getName(),
        Stream.of(ObjectUtils.toObjectArray(argument)).map(each -> ofArgument(each, depth + 1)));
  }

  private static Stream<String> each(Stream<?> parts, int depth) {
    return parts.map(part -> of(part, depth + 1));
  }

  private static String tagged(String tag, Stream<String> parts) {
    return tagged(tag, parts.collect(joining()));
  }

  private static String tagged(String tag, String content) {
    return tag + ":" + content.length() + ":" + content;
  }

  private static @Nullable Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      var _ = field.trySetAccessible(); // if not, get() throws
      return field.get(owner);
    } catch (ReflectiveOperationException closed) {
      throw unknown(owner.getClass());
    }
  }

  private static IllegalArgumentException unknown(Class<?> type) {
    return new IllegalArgumentException(
        "Cairn cannot tell when two of " + type.getTypeName() + " are equal");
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
