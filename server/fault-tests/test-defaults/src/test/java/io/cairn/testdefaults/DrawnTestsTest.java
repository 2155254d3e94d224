package io.cairn.testdefaults;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.util.List;
import java.util.stream.LongStream;
import net.jqwik.api.Example;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;
import org.junit.platform.launcher.core.LauncherFactory;

class DrawnTestsTest {
  @Test
  void eachDrawnTestIsInOneShareAndTheOthersAreInAll() {
    assertThat(LongStream.range(0, 3).mapToObj(seed -> found(3, seed)).flatMap(List::stream))
        .containsExactlyInAnyOrder(
            "always()", "always()", "always()", "first()", "second()", "property");
  }

  @Test
  void oneShareHasAllTests() {
    assertThat(found(1, 7)).hasSize(4);
  }

  private static List<String> found(int shares, long seed) {
    TestPlan plan =
        LauncherFactory.create()
            .discover(
                request()
                    .selectors(selectClass(Sample.class), selectClass(DrawnSample.class))
                    .filters(new DrawnTests(shares, seed))
                    .build());
    return plan.getRoots().stream()
        .flatMap(root -> plan.getDescendants(root).stream())
        .filter(TestIdentifier::isTest)
        .map(TestIdentifier::getDisplayName)
        .toList();
  }

  /** The samples are only discovered, and never run. */
  static class Sample {
    @Test
    void always() {}

    @Example
    @net.jqwik.api.Tag("drawn")
    void property() {}
  }

  @Tag("drawn")
  static class DrawnSample {
    @Test
    void first() {}

    @Test
    void second() {}
  }
}
