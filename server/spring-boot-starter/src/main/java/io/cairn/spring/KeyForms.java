package io.cairn.spring;

import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Currency;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.UUID;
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
 * Writes a cache key as a text that two keys share exactly if they are equal, in every process.
 * That is possible only for types whose {@code equals} is known. Stored keys depend on these texts.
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

  @SuppressWarnings("JavaUtilDate")
  private static String of(@Nullable Object part, int depth) {
    if (part == null) {
      return "null;";
    }
    Class<?> type = part.getClass();
    String name = type.getName();
    if (depth > MAX_DEPTH || hasOwnEquality(part)) {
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
      return tagged("map", each(map.entrySet().stream(), depth).sorted());
    } else if (part instanceof Map.Entry<?, ?> entry && !type.isRecord()) {
      return tagged("entry", each(Stream.of(entry.getKey(), entry.getValue()), depth));
    } else if (type == SimpleKey.class) {
      return tagged("arguments", ofArgument(field(part, "params"), depth + 1));
    } else if (PLAIN_RECORDS.get(type)) {
      Stream<?> fields =
          Stream.of(type.getRecordComponents()).map(each -> field(part, each.getName()));
      return tagged(name, each(fields, depth));
    }
    throw unknown(type);
  }

  private static boolean hasOwnEquality(Object part) {
    return part instanceof IdentityHashMap
        || (part instanceof SortedSet<?> set && set.comparator() != null)
        || (part instanceof SortedMap<?, ?> map && map.comparator() != null);
  }

  private static boolean isTime(Object part) {
    return (part instanceof TemporalAccessor
            || part instanceof TemporalAmount
            || part instanceof ZoneId)
        && part.getClass().getPackageName().equals("java.time");
  }

  /** Only a {@link SimpleKey} compares arrays by their content. */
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
      var unused = field.trySetAccessible(); // if not, get() throws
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
