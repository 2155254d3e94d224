package io.cairn.reliability.sweep;

import io.cairn.node.config.CairnVersion;
import io.cairn.reliability.FaultyDisk;
import io.cairn.reliability.FaultyDisk.Fault;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives the parts of the sweep to {@link Worker} processes, and counts their cases. A part is a
 * step with a fault ("member SPLIT NO_SPACE"), a stop with a harm ("standalone KILLED CUT_SHORT"),
 * or an activity with a fault that passes ("member PASSING FLUSH IO_ERROR_ONCE").
 */
public final class Sweep {
  static final String MEMBER = "member";
  static final String KILLED = "KILLED";
  static final String STOPPED = "STOPPED";
  static final String PASSING = "PASSING";

  /** The role of three members that are all on the faulty disk. */
  static final String ALL = "all";

  private static final List<String> ROLES = List.of("standalone", MEMBER);

  /** Cases wait much, for elections and retries. But more clusters than this starve each other. */
  private static final int WORKERS =
      Integer.getInteger(
          "cairn.sweep.workers", Math.min(32, 2 * Runtime.getRuntime().availableProcessors()));

  private final Path folder;
  private final long seed;
  private final int stride;
  private final AtomicInteger processes = new AtomicInteger();
  private final AtomicInteger passed = new AtomicInteger();
  private final Queue<String> findings = new ConcurrentLinkedQueue<>();

  /**
   * @param stride one case in so many is run
   */
  public Sweep(Path folder, long seed, int stride) throws IOException {
    this.folder = Files.createDirectories(folder).toRealPath();
    this.seed = seed;
    this.stride = stride;
  }

  /** {@code Sweep FOLDER STRIDE PATTERN [SEED]} runs the parts whose names contain the pattern. */
  public static void main(String[] args) throws Exception {
    long seed = args.length > 3 ? Long.parseLong(args[3]) : new Random().nextInt();
    System.out.println("sweep, seed " + seed + ", in " + args[0]);
    Sweep sweep = new Sweep(Path.of(args[0]), seed, Integer.parseInt(args[1]));
    List<String> found =
        sweep.run(
            parts().stream().filter(Pattern.compile(args[2]).asPredicate()).toList(), WORKERS);
    System.out.println("sweep: " + sweep.passed() + " passed, " + found.size() + " failed");
    System.exit(found.isEmpty() && sweep.passed() > 0 ? 0 : 1);
  }

  static List<String> parts() {
    List<String> parts = new ArrayList<>();
    for (String role : ROLES) {
      for (Step step : Step.values()) {
        if (role.equals(MEMBER) || !step.needsPeers()) {
          Stream.of(Fault.values()).forEach(fault -> parts.add(role + " " + step + " " + fault));
        }
      }
      for (String stop : List.of(KILLED, STOPPED)) {
        Stream.of(Harm.values()).forEach(harm -> parts.add(role + " " + stop + " " + harm));
      }
      for (Activity activity : Activity.values()) {
        activity.faults.forEach(fault -> parts.add(passing(role, activity, fault)));
      }
    }
    parts.add(passing(ALL, Activity.COMPACTION, Fault.IO_ERROR));
    return parts;
  }

  private static String passing(String role, Activity activity, Fault fault) {
    return role + " " + PASSING + " " + activity + " " + fault;
  }

  /** Returns a line for each case that has failed. */
  List<String> run(List<String> parts, int workers) throws Exception {
    work(
        new ArrayDeque<>(
            ROLES.stream()
                .filter(role ->
                    parts.stream().anyMatch(part -> part.startsWith(role + " " + Step.LEVEL_RISE)))
                .map(role -> role + " " + Worker.OLD_DIRECTORIES)
                .toList()),
        1);
    Queue<String> left = new ConcurrentLinkedQueue<>(parts);
    Callable<Boolean> worker =
        () -> {
          work(left, CairnVersion.release().newestLevel());
          return true;
        };
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      for (Future<Boolean> each : threads.invokeAll(Collections.nCopies(workers, worker))) {
        each.get();
      }
    } finally {
      threads.shutdownNow();
    }
    return List.copyOf(findings);
  }

  int passed() {
    return passed.get();
  }

  /** Runs parts until none is left. A process is replaced at times, because failed nodes leak. */
  private void work(Queue<String> left, int level) throws IOException, InterruptedException {
    String part = left.poll();
    while (part != null) {
      Process process = start(level);
      try (BufferedReader lines = process.inputReader(StandardCharsets.UTF_8);
          Writer orders = process.outputWriter(StandardCharsets.UTF_8)) {
        for (int cases = 0; part != null && cases < 600 && process.isAlive(); part = left.poll()) {
          orders.append(part).append('\n').flush();
          cases += count(part, lines, process);
        }
      } finally {
        process.destroyForcibly().waitFor();
      }
    }
  }

  private int count(String part, BufferedReader lines, Process process)
      throws IOException, InterruptedException {
    int cases = 0;
    for (String line = nextOrNull(lines, process);
        !"".equals(line);
        line = nextOrNull(lines, process)) {
      if (line == null) {
        onFinding("FAILED " + part + ": its process has hung, or ended with " + process.waitFor());
        break;
      } else if (line.startsWith(Worker.Outcome.FAILED.name())) {
        onFinding(line);
      } else if (line.startsWith(Worker.Outcome.PASSED.name())) {
        cases++;
      }
    }
    passed.addAndGet(cases);
    System.out.println(part + ": " + cases + " cases passed");
    return cases;
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the end of the process shows in its output
  private static @Nullable String nextOrNull(BufferedReader lines, Process process)
      throws IOException {
    CompletableFuture<Boolean> answer = new CompletableFuture<>();
    answer
        .orTimeout(5, TimeUnit.MINUTES)
        .exceptionally(hung -> process.toHandle().destroyForcibly());
    String line = lines.readLine();
    answer.complete(true);
    return line;
  }

  private void onFinding(String line) {
    findings.add(line);
    System.out.println(line);
  }

  private synchronized Process start(int level) throws IOException, InterruptedException {
    int number = processes.incrementAndGet();
    Path own = folder.resolve("worker-" + number);
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-Xmx1g",
                "-Xmn64m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-XX:ReservedCodeCacheSize=200m",
                "-Dcairn.levels=1-" + level,
                "-cp",
                System.getProperty("java.class.path"),
                Worker.class.getName(),
                own.toString(),
                "127.0.0." + (2 + number % 250),
                Long.toString(seed),
                Integer.toString(stride))
            .redirectError(new File(own + ".log"));
    builder.environment().putAll(FaultyDisk.create(Path.of(own + ".disk"), own).environment());
    builder.environment().put("LC_ALL", "C.UTF-8"); // as the launcher does, for the system's errors
    return builder.start();
  }
}
