package io.cairn.rig.load;

import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Receives the outcome of an operation, exactly once. */
public interface Answer {
  void succeeded();

  void failed(Throwable cause);

  /** Reports success or failure when the {@code stage} completes, whatever its result. */
  default void from(CompletionStage<?> stage) {
    from(stage, result -> true);
  }

  /**
   * Reports success or failure when the {@code stage} completes.
   *
   * @param asExpected false for a wrong result, such as a missing value; the operation then fails
   */
  default <T extends @Nullable Object> void from(
      CompletionStage<T> stage, Predicate<@Nullable T> asExpected) {
    stage.whenComplete((result, failure) -> {
      if (failure != null) {
        failed(failure);
      } else if (asExpected.test(result)) {
        succeeded();
      } else {
        failed(new IllegalStateException("unexpected answer: " + result));
      }
    });
  }
}
