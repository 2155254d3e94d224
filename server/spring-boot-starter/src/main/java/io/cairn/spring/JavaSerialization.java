package io.cairn.spring;

import io.cairn.client.Codec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputFilter;
import java.io.ObjectInputFilter.Status;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.ObjectStreamClass;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ConfigurableObjectInputStream;
import org.springframework.core.serializer.support.SerializationFailedException;
import org.springframework.util.ClassUtils;

/**
 * Java serialization with an allowlist, so that the right to write a key is not the right to run
 * any library's code. It reads the JDK's values, and the classes of trusted packages.
 */
final class JavaSerialization implements Codec<Object> {

  /** The trusted JDK packages. Subpackages are excluded: they contain reflection and lambdas. */
  private static final Set<String> VALUE_PACKAGES =
      Set.of("java.lang", "java.math", "java.time", "java.util", "java.util.concurrent");

  private static final Set<String> VALUE_CLASSES =
      Set.of("java.net.URI", "java.sql.Date", "java.sql.Time", "java.sql.Timestamp");

  /** A sparse hash table has more slots than its serialized form has bytes. */
  private static final int MAX_ELEMENTS_PER_BYTE = 8;

  /** The types that Spring's web framework and Spring Security store in sessions. */
  private static final List<String> OF_SESSIONS =
      List.of(
          "jakarta.validation",
          "java.net.URL",
          "java.util.concurrent.atomic",
          "org.springframework.context.support.DefaultMessageSourceResolvable",
          "org.springframework.security",
          "org.springframework.util",
          "org.springframework.validation",
          "org.springframework.web",
          "sun.util.calendar.ZoneInfo");

  private static final Set<String> CACHED_CLASSES = ConcurrentHashMap.newKeySet();

  private final @Nullable ClassLoader loader = ClassUtils.getDefaultClassLoader();
  private final List<String> trustedPackages;
  private final boolean isOfCaches;

  /** Trusts the subpackages of these packages too. A name may also be that of a class. */
  private JavaSerialization(Collection<String> trustedPackages, boolean isOfCaches) {
    this.trustedPackages = List.copyOf(trustedPackages);
    this.isOfCaches = isOfCaches;
  }

  /**
   * Also reads the classes that this process has cached. A value of any other class is therefore a
   * miss until the process has cached one.
   */
  static JavaSerialization ofCaches(Collection<String> trustedPackages) {
    return new JavaSerialization(trustedPackages, true);
  }

  /** Refuses to write what it would not read, because a session cannot be computed again. */
  static JavaSerialization ofSessions(Collection<String> trustedPackages) {
    return new JavaSerialization(
        Stream.concat(OF_SESSIONS.stream(), trustedPackages.stream()).toList(), false);
  }

  @Override
  public byte[] encode(Object value) {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (ObjectOutputStream out =
        new ObjectOutputStream(bytes) {
          @Override
          protected void annotateClass(Class<?> type) {
            if (isOfCaches) {
              CACHED_CLASSES.add(type.getName());
            } else if (!isTrusted(type.getName()) && !(value instanceof Throwable)) {
              // Spring Security stores the exception of a failed login, whose cause can be any.
              throw new SerializationFailedException(type.getName() + ": " + remedy() + ".");
            }
          }
        }) {
      out.writeObject(value);
    } catch (IOException | StackOverflowError failed) {
      throw new SerializationFailedException("Cannot serialize a value.", failed);
    }
    return bytes.toByteArray();
  }

  @Override
  public Object decode(byte[] bytes) {
    try (ObjectInputStream in =
        new ConfigurableObjectInputStream(new ByteArrayInputStream(bytes), loader) {
          @Override
          protected Class<?> resolveClass(ObjectStreamClass type)
              throws IOException, ClassNotFoundException {
            if (!isTrusted(type.getName())) {
              throw new InvalidClassException(type.getName(), remedy());
            }
            return super.resolveClass(type);
          }
        }) {
      // The JVM's own filter, jdk.serialFilter, still applies.
      in.setObjectInputFilter(
          ObjectInputFilter.merge(arraysWithin(bytes.length), in.getObjectInputFilter()));
      return in.readObject();
    } catch (IOException | ClassNotFoundException | StackOverflowError failed) {
      throw new SerializationFailedException("Cannot deserialize a value.", failed);
    }
  }

  private String remedy() {
    return isOfCaches
        ? "it is read once this instance has cached one, or if cairn.cache.trusted-packages has its"
            + " package"
        : "a session may have it only if cairn.session.trusted-packages has its package";
  }

  private boolean isTrusted(String name) {
    if (name.startsWith("[")) {
      return !name.endsWith(";") // of a primitive type
          || isTrusted(name.substring(name.indexOf('L') + 1, name.length() - 1).replace("[", ""));
    }
    return (isOfCaches && CACHED_CLASSES.contains(name))
        || VALUE_PACKAGES.contains(ClassUtils.getPackageName(name))
        || VALUE_CLASSES.contains(name)
        || trustedPackages.stream().anyMatch(each -> (name + ".").startsWith(each + "."));
  }

  /**
   * Returns a filter that limits the total length of all arrays in proportion to the stream's size.
   * An array is allocated from its declared length, so a few bytes could otherwise fill the heap.
   */
  private static ObjectInputFilter arraysWithin(long streamBytes) {
    AtomicLong elementsLeft = new AtomicLong(MAX_ELEMENTS_PER_BYTE * streamBytes);
    return info ->
        elementsLeft.addAndGet(-Math.max(0, info.arrayLength())) < 0
            ? Status.REJECTED
            : Status.UNDECIDED;
  }
}
