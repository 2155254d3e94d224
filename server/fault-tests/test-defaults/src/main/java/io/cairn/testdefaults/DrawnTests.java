package io.cairn.testdefaults;

import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.TestTag;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * With {@code -Dcairn.drawn.shares=N}, divides the test methods with the tag {@code drawn} into N
 * shares by their names, and runs the share that the {@link CommitSeed} draws. Without that
 * property all of them run.
 */
public final class DrawnTests implements PostDiscoveryFilter {
  private static final TestTag DRAWN = TestTag.create("drawn");
  private static final int SHARES = Integer.getInteger("cairn.drawn.shares", 1);

  private final int shares;
  private final long seed;

  /** JUnit calls this constructor. */
  public DrawnTests() {
    this(SHARES, SHARES == 1 ? 0 : CommitSeed.get());
  }

  DrawnTests(int shares, long seed) {
    this.shares = shares;
    this.seed = seed;
  }

  @Override
  public FilterResult apply(TestDescriptor test) {
    if (test.getTags().contains(DRAWN)
        && test.getSource().orElse(null) instanceof MethodSource method) {
      String name = method.getJavaClass().getSimpleName() + "#" + method.getMethodName();
      return FilterResult.includedIf(
          Math.floorMod(name.hashCode(), shares) == Math.floorMod(seed, shares));
    }
    return FilterResult.included("it is not drawn");
  }
}
