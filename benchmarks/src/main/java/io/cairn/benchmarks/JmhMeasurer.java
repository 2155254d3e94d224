package io.cairn.benchmarks;

import io.cairn.timing.Spread;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.Warmup;
import org.openjdk.jmh.profile.GCProfiler;
import org.openjdk.jmh.results.BenchmarkResult;
import org.openjdk.jmh.results.IterationResult;
import org.openjdk.jmh.results.Result;
import org.openjdk.jmh.results.RunResult;
import org.openjdk.jmh.runner.Runner;
import org.openjdk.jmh.runner.RunnerException;
import org.openjdk.jmh.runner.options.ChainedOptionsBuilder;
import org.openjdk.jmh.runner.options.OptionsBuilder;
import org.openjdk.jmh.runner.options.TimeValue;
import org.openjdk.jmh.runner.options.VerboseMode;

/** Measures one benchmark at a time. */
final class JmhMeasurer implements BudgetCheck.Measurer {
  private static final String PACKAGE = JmhMeasurer.class.getPackageName();
  private static final Pattern NAME =
      Pattern.compile("(?<method>(?<class>\\w+)\\.\\w+)(\\((?<parameters>\\w+=[^()]+)\\))?");

  /** {@link #brief} shortens longer warm-ups to this time, because its JVM is already warm. */
  private static final long LONG_WARMUP_MILLIS = 1_000;

  private static final TimeValue BRIEF_ITERATION = TimeValue.milliseconds(150);

  /** On two processors a node gets faster for about 15 s. */
  private static final int NODE_WARMUP_SECONDS = 20;

  private enum Length {
    BRIEF,
    THOROUGH,
    WARM
  }

  private final Length length;

  private JmhMeasurer(Length length) {
    this.length = length;
  }

  /**
   * Measures in this JVM, for at most a few seconds a benchmark. A benchmark that fails yields NaN,
   * which breaks every budget.
   */
  static JmhMeasurer brief() {
    return new JmhMeasurer(Length.BRIEF);
  }

  /** Measures in a new JVM, for the time that the benchmark's annotations define. */
  static JmhMeasurer thorough() {
    return new JmhMeasurer(Length.THOROUGH);
  }

  /** Like {@link #thorough}, after a warm-up that is long enough for whole nodes. */
  static JmhMeasurer warm() {
    return new JmhMeasurer(Length.WARM);
  }

  @Override
  public Measurement measure(String benchmark) throws Exception {
    Matcher name = NAME.matcher(benchmark);
    if (!name.matches()) {
      throw new IllegalArgumentException(
          "not Class.method or Class.method(name=value,...): " + benchmark);
    }
    ChainedOptionsBuilder options =
        new OptionsBuilder()
            .include("^" + Pattern.quote(PACKAGE + "." + name.group("method")) + "$")
            .mode(Mode.AverageTime)
            .timeUnit(TimeUnit.NANOSECONDS)
            .addProfiler(IoProfiler.class)
            .addProfiler(GCProfiler.class)
            .verbosity(VerboseMode.SILENT)
            .shouldFailOnError(true);
    if (length == Length.BRIEF) {
      options.forks(0).measurementIterations(5).measurementTime(BRIEF_ITERATION);
      if (warmupMillis(name.group("class")) > LONG_WARMUP_MILLIS) {
        options.warmupIterations(1).warmupTime(TimeValue.seconds(1));
      }
    } else {
      options.jvmArgsAppend(JvmFlags.read().toArray(new String[0]));
    }
    if (length == Length.WARM) {
      options.warmupIterations(NODE_WARMUP_SECONDS).warmupTime(TimeValue.seconds(1));
    }
    if (name.group("parameters") != null) {
      for (String parameter : name.group("parameters").split(",", -1)) {
        String[] pair = parameter.split("=", 2);
        options.param(pair[0], pair[1]);
      }
    }
    Collection<RunResult> results;
    try {
      results = new Runner(options.build()).run();
    } catch (RunnerException failure) {
      if (length != Length.BRIEF) {
        throw failure;
      }
      System.out.println(benchmark + " failed: " + failure.getCause());
      return new Measurement(Double.NaN, Double.NaN);
    }
    if (results.size() != 1) {
      throw new IllegalArgumentException(
          benchmark + " names " + results.size() + " benchmarks; it must name one");
    }
    return summarize(results.iterator().next());
  }

  private static long warmupMillis(String className) throws ClassNotFoundException {
    Warmup warmup = Class.forName(PACKAGE + "." + className).getAnnotation(Warmup.class);
    return warmup == null ? 0 : warmup.iterations() * warmup.timeUnit().toMillis(warmup.time());
  }

  private static Measurement summarize(RunResult result) {
    List<IterationResult> iterations =
        result.getBenchmarkResults().stream()
            .map(BenchmarkResult::getIterationResults)
            .flatMap(Collection::stream)
            .toList();
    Map<String, Double> counts = new HashMap<>();
    for (String kind : IoProfiler.KINDS) {
      counts.put(kind, median(iterations, iteration -> count(iteration, IoProfiler.name(kind))));
    }
    return new Measurement(
        median(iterations, iteration -> iteration.getPrimaryResult().getScore()),
        median(iterations, iteration -> count(iteration, "gc.alloc.rate.norm")),
        counts);
  }

  private static double count(IterationResult iteration, String name) {
    Result<?> count = iteration.getSecondaryResults().get(name);
    if (count == null) {
      throw new IllegalStateException(
          "JMH has not measured " + name + ": " + iteration.getSecondaryResults().keySet());
    }
    return count.getScore();
  }

  private static double median(
      List<IterationResult> iterations, ToDoubleFunction<IterationResult> score) {
    return Spread.of(iterations.stream().map(score::applyAsDouble).toList()).median();
  }
}
