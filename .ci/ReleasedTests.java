import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import net.bytebuddy.jar.asm.ClassReader;
import net.bytebuddy.jar.asm.ClassWriter;
import net.bytebuddy.jar.asm.commons.ClassRemapper;
import net.bytebuddy.jar.asm.commons.Remapper;
import net.bytebuddy.utility.OpenedClassReader;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs one module's tests of a release, for {@code .ci/released-tests}, which puts them on a class
 * path with today's jars. Of the node's tests it takes those that use the client or the map.
 *
 * <p>A test is left out if its class is named after an internal class, or if it fails to link with
 * one. A test that needs an internal class only to set up a node runs for as long as it links.
 * Internal is every class of Cairn that {@code server/reliability/interfaces} does not record.
 */
final class ReleasedTests implements TestExecutionListener {

  private static final Pattern TEST =
      Pattern.compile(
          "(?m)^\\s*@(Test|ParameterizedTest|RepeatedTest|TestFactory|Property|Example)\\b");
  private static final Pattern CAIRN_CLASS =
      Pattern.compile("io\\.cairn(\\.[a-z0-9]+)*\\.[A-Z]\\w*");
  private static final Pattern USES_CLIENT =
      Pattern.compile("import io\\.cairn\\.client\\.|extends SharedNodeTest");

  /** These use the client only to look at a node, whose files and messages are their subject. */
  private static final Pattern OF_NODE =
      Pattern.compile("class (DiskSpace|Limits|NodeLife|PackedProgram|Scrub|Split)Test ");

  private final Set<String> supported = new TreeSet<>();

  // Tests are named CLASS#METHOD. A failure outside of any method has only the class.
  private final Set<String> ran = new TreeSet<>();
  private final Set<String> unlinked = new TreeSet<>();
  private final Map<String, Throwable> failed = new TreeMap<>();

  /**
   * Arguments: today's checkout, the release, its checkout, the module, the file for the output.
   */
  public static void main(String[] args) throws IOException {
    PrintStream console = System.out;
    PrintStream output = new PrintStream(args[4]);
    Path interfaces = Path.of(args[0], "server/reliability/interfaces");
    String module = args[3];
    ReleasedTests tests = new ReleasedTests(interfaces);
    Map<String, String> listed = listed(interfaces.resolve(args[1]), module);
    Map<String, Long> declared = declared(Path.of(args[2], "server", module));

    followMovedClasses(Path.of("target/test-classes"));
    System.setOut(output);
    System.setErr(output);
    long leftOut = 0;
    for (String testClass : declared.keySet()) {
      int before = tests.ran.size();
      if (!tests.isOfInternalClass(testClass, Path.of(args[2], "server", module))) {
        tests.run(testClass);
      }
      leftOut += Math.max(0, declared.get(testClass) - (tests.ran.size() - before));
    }

    List<String> problems = tests.problems(listed);
    console.printf(
        "%s, %s: %d tests ran, %d of them with a listed correction; %d are left out because they"
            + " use internal classes.%n",
        args[1],
        module,
        tests.ran.size(),
        listed.keySet().stream().filter(tests.failed::containsKey).count(),
        leftOut);
    problems.forEach(problem -> console.println("  " + problem));
    System.exit(problems.isEmpty() ? 0 : 1);
  }

  private ReleasedTests(Path interfaces) throws IOException {
    try (Stream<Path> files = Files.walk(interfaces)) {
      for (Path file :
          files.filter(each -> each.endsWith("java.txt") || each.endsWith("spring.txt")).toList()) {
        for (String line : Files.readAllLines(file)) {
          supported.add(line.split("[:$]")[0]);
        }
      }
    }
  }

  /** Reads lines of the form {@code MODULE CLASS#METHOD: the wrong result}. */
  private static Map<String, String> listed(Path release, String module) throws IOException {
    Path file = release.resolve("corrected-tests.txt");
    Map<String, String> listed = new TreeMap<>();
    for (String line : Files.exists(file) ? Files.readAllLines(file) : List.<String>of()) {
      if (line.isBlank() || line.startsWith("#")) {
        continue;
      }
      String[] parts = line.split(":? ", 3);
      if (parts.length < 3
          || parts[2].isBlank()
          || !parts[0].matches("client|node|spring-boot-starter")) {
        throw new IllegalArgumentException(file + " has a bad line: " + line);
      } else if (parts[0].equals(module)) {
        listed.put(parts[1], parts[2]);
      }
    }
    return listed;
  }

  /** Counts the tests of each class in its source, because the class may not load. */
  private static Map<String, Long> declared(Path module) throws IOException {
    Path sources = module.resolve("src/test/java");
    boolean isNode = module.endsWith("node");
    Map<String, Long> declared = new TreeMap<>();
    try (Stream<Path> files =
        isNode ? Files.list(sources.resolve("io/cairn/node")) : Files.walk(sources)) {
      for (Path file :
          files.filter(each -> each.toString().matches(".*(Test|Properties)\\.java")).toList()) {
        String source = Files.readString(file);
        long tests = TEST.matcher(source).results().count();
        boolean isOfClient = USES_CLIENT.matcher(source).find() && !OF_NODE.matcher(source).find();
        if (tests > 0 && (!isNode || isOfClient)) {
          declared.put(
              sources.relativize(file).toString().replace(".java", "").replace('/', '.'), tests);
        }
      }
    }
    return declared;
  }

  /**
   * Rewrites the copy of the release's compiled tests for the classes that have since moved to
   * {@code io.cairn.client.internal}. Most tests of the client build it from those, and would
   * otherwise be left out.
   */
  private static void followMovedClasses(Path testClasses) throws IOException {
    Remapper moves =
        new Remapper(OpenedClassReader.ASM_API) {
          @Override
          public String map(String name) {
            String moved = name.replace("io/cairn/client/", "io/cairn/client/internal/");
            return ClassLoader.getSystemResource(name + ".class") == null
                    && ClassLoader.getSystemResource(moved + ".class") != null
                ? moved
                : name;
          }
        };
    try (Stream<Path> files = Files.walk(testClasses)) {
      for (Path file : files.filter(each -> each.toString().endsWith(".class")).toList()) {
        ClassWriter writer = new ClassWriter(0);
        new ClassReader(Files.readAllBytes(file)).accept(new ClassRemapper(writer, moves), 0);
        Files.write(file, writer.toByteArray());
      }
    }
  }

  private boolean isOfInternalClass(String testClass, Path module) {
    String subject = testClass.replaceFirst("(Test|Properties)$", "");
    return !supported.contains(subject)
        && Files.exists(module.resolve("src/main/java/" + subject.replace('.', '/') + ".java"));
  }

  private void run(String testClass) {
    long start = System.nanoTime();
    try {
      Class<?> type = Class.forName(testClass, false, getClass().getClassLoader());
      type.getDeclaredMethods(); // JUnit would report a missing type as a failure of its own
      type.getDeclaredFields();
      LauncherFactory.create()
          .execute(
              LauncherDiscoveryRequestBuilder.request()
                  .selectors(selectClass(type))
                  .configurationParameter("jqwik.database", "")
                  .configurationParameter("jqwik.reporting.onlyfailures", "true")
                  .configurationParameter("junit.jupiter.execution.timeout.default", "5 m")
                  .build(),
              this);
    } catch (ClassNotFoundException | LinkageError | RuntimeException failure) {
      onFailure(testClass, failure);
    }
    System.out.printf("ENDED %s after %d ms%n", testClass, (System.nanoTime() - start) / 1_000_000);
  }

  @Override
  public synchronized void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Object source = test.getSource().orElse(null);
    String name = test.getDisplayName();
    if (source instanceof MethodSource method) {
      name = method.getClassName() + "#" + method.getMethodName();
      if (result.getStatus() != TestExecutionResult.Status.ABORTED && !unlinked.contains(name)) {
        ran.add(name);
      }
    } else if (source instanceof ClassSource type) {
      name = type.getClassName();
    }
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      onFailure(name, result.getThrowable().orElseThrow());
    }
  }

  private void onFailure(String name, Throwable failure) {
    boolean isInternal = needsInternalClass(failure);
    System.out.println((isInternal ? "LEFT OUT " : "FAILED ") + name + ": " + failure);
    failure.printStackTrace();
    if (!isInternal) {
      failed.putIfAbsent(name, failure);
    } else if (!failed.containsKey(name)) {
      unlinked.add(name);
      ran.remove(name);
    }
  }

  private boolean needsInternalClass(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof LinkageError
          && CAIRN_CLASS
              .matcher(String.valueOf(cause.getMessage()).replace('/', '.'))
              .results()
              .anyMatch(each -> !supported.contains(each.group()))) {
        return true;
      }
    }
    return false;
  }

  private List<String> problems(Map<String, String> listed) {
    List<String> problems = new ArrayList<>();
    failed.forEach(
        (name, failure) -> {
          if (!listed.containsKey(name)) {
            String message = failure.toString().replaceAll("\\s+", " ");
            problems.add(
                name + " differs: " + message.substring(0, Math.min(message.length(), 300)));
          }
        });
    for (String name : listed.keySet()) {
      if (!failed.containsKey(name)) {
        problems.add(
            name
                + " is listed as corrected, but "
                + (ran.contains(name) ? "passes." : "no such test ran."));
      }
    }
    if (ran.isEmpty()) {
      problems.add("No test ran.");
    }
    return problems;
  }
}
