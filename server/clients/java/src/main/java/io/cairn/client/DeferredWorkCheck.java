package io.cairn.client;

import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.common.reflect.TypeToken;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.stream.BaseStream;
import org.jspecify.annotations.Nullable;

/**
 * Detects that a transaction's function has returned work that would run after the commit, such as
 * a future or a lazy stream. It searches arrays, records, closures and the JDK's containers,
 * breadth first. It calls no method of other collections, which might load their elements.
 */
final class DeferredWorkCheck {

  /** Bounds the time of a search. */
  private static final int MAX_OBJECTS = 1_000;

  /** Matched by name, because the client does not depend on Reactor, RxJava or Mutiny. */
  private static final Set<String> PUBLISHERS =
      Set.of(
          "java.util.concurrent.Flow$Publisher",
          "org.reactivestreams.Publisher",
          "io.reactivex.rxjava3.core.CompletableSource",
          "io.reactivex.rxjava3.core.MaybeSource",
          "io.reactivex.rxjava3.core.ObservableSource",
          "io.reactivex.rxjava3.core.SingleSource",
          "io.smallrye.mutiny.Uni");

  private static final ClassValue<Boolean> IS_PUBLISHER =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return TypeToken.of(type).getTypes().rawTypes().stream()
              .anyMatch(supertype -> PUBLISHERS.contains(supertype.getName()));
        }
      };

  /**
   * @param isCaptured true if a lambda or an anonymous class refers to the value
   */
  private record Part(Object value, boolean isCaptured) {}

  private final Deque<Part> queue = new ArrayDeque<>();
  private final Set<Object> seen = Sets.newIdentityHashSet();

  private DeferredWorkCheck() {}

  /**
   * Returns words for the work, such as "a lazy stream"; null if the result has none.
   *
   * @param allowsLazy true to accept streams, iterators and publishers
   */
  static @Nullable String findOrNull(@Nullable Object result, boolean allowsLazy) {
    if (isPlain(result)) {
      return null;
    }
    DeferredWorkCheck search = new DeferredWorkCheck();
    search.add(result, false);
    for (Part part = search.queue.poll(); part != null; part = search.queue.poll()) {
      String work = nameOrNull(part, allowsLazy);
      if (work != null) {
        return work;
      }
      search.addPartsOf(part);
    }
    return null;
  }

  private void addPartsOf(Part whole) {
    // A captured container may be shared, and other threads may be changing it.
    if (whole.isCaptured && isContainer(whole.value)) {
      return;
    }
    boolean isCaptured = whole.isCaptured || isClosure(whole.value);
    for (Object part : Iterables.limit(partsOf(whole.value), MAX_OBJECTS - seen.size())) {
      add(part, isCaptured);
    }
  }

  private void add(@Nullable Object value, boolean isCaptured) {
    if (value != null && !isPlain(value) && seen.add(value)) {
      queue.add(new Part(value, isCaptured));
    }
  }

  private static boolean isPlain(@Nullable Object value) {
    return value == null
        || value instanceof String
        || value instanceof Number
        || value instanceof Boolean
        || value instanceof byte[];
  }

  /**
   * Describes the deferred work that this object is; null if it is none. A closure counts only if
   * it has captured a transaction, because other closures are meant to run after the commit.
   */
  private static @Nullable String nameOrNull(Part part, boolean allowsLazy) {
    if (part.isCaptured) {
      return part.value instanceof Transaction ? "a function that uses the transaction" : null;
    }
    return switch (asFuture(part.value)) {
      case Future<?> future when future.state() != Future.State.SUCCESS ->
          "a future that has not succeeded";
      case Thread thread when thread.getState() != Thread.State.TERMINATED ->
          "a thread that has not ended";
      case Object value when !allowsLazy && isLazy(value) -> "a lazy stream, iterator or publisher";
      default -> null;
    };
  }

  private static Object asFuture(Object value) {
    return value instanceof CompletionStage<?> stage ? stage.toCompletableFuture() : value;
  }

  private static boolean isLazy(Object value) {
    return value instanceof BaseStream
        || value instanceof Iterator
        || value instanceof Spliterator
        || IS_PUBLISHER.get(value.getClass());
  }

  private static boolean isClosure(Object value) {
    Class<?> type = value.getClass();
    return type.isHidden() || (type.isAnonymousClass() && !isContainer(value));
  }

  private static boolean isContainer(Object value) {
    return value instanceof Collection || value instanceof Map;
  }

  private static boolean isOfJdk(Class<?> type) {
    return type.getClassLoader() == null;
  }

  private static Iterable<? extends @Nullable Object> partsOf(Object value) {
    Class<?> type = value.getClass();
    return switch (asFuture(value)) {
      case Future<?> future when future.state() == Future.State.SUCCESS ->
          Arrays.asList(future.resultNow());
      case Object[] array -> Arrays.asList(array);
      case Optional<?> optional -> optional.stream().toList();
      case Map.Entry<?, ?> entry when isOfJdk(type) -> Arrays.asList(entry.getValue());
      case Collection<?> collection when isOfJdk(type) -> collection;
      case Map<?, ?> map when isOfJdk(type) -> map.values();
      case Object other when type.isRecord() || isClosure(other) -> fieldsOf(other);
      case TextTransaction text -> fieldsOf(text);
      default -> List.of();
    };
  }

  /** Leaves out the fields that a module does not open. */
  private static List<@Nullable Object> fieldsOf(Object value) {
    List<@Nullable Object> parts = new ArrayList<>();
    for (Field field : value.getClass().getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers()) && field.trySetAccessible()) {
        try {
          parts.add(field.get(value));
        } catch (IllegalAccessException madeAccessible) {
          throw new LinkageError(madeAccessible.getMessage(), madeAccessible);
        }
      }
    }
    return parts;
  }
}
