package io.cairn.client;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Compiles each Java block of some documentation pages, and runs the first block of each page. */
class DocExamplesTest {

  private static final Pattern BLOCK = Pattern.compile("```java\\n(.*?)```", Pattern.DOTALL);

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({"java-client.md, 7", "watching.md, 3"})
  void everyExampleCompilesAndTheFirstRuns(String name, int atLeast) throws Exception {
    String page = Files.readString(Path.of("../../../docs/use", name));
    List<String> blocks =
        BLOCK
            .matcher(page)
            .results()
            .map(MatchResult::group)
            // MemberSampleTest runs this one, with three nodes.
            .filter(block -> !block.contains("CairnMember.builder()"))
            .toList();
    assertThat(blocks).hasSizeGreaterThanOrEqualTo(atLeast);
    List<Path> sources = new ArrayList<>();
    for (int i = 0; i < blocks.size(); i++) {
      Path source = directory.resolve("Example" + i + ".java");
      sources.add(Files.writeString(source, program("Example" + i, blocks.get(i))));
    }

    assertThat(compile(sources)).isEmpty();

    System.setProperty("cairn.data.dir", directory.resolve("data").toString());
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()});
        DistributedKVStore store = new DistributedKVStore()) {
      Class<?> first = loader.loadClass("Example0");
      first.getField("store").set(null, store);
      first.getMethod("run").invoke(null);
    } finally {
      System.clearProperty("cairn.data.dir");
    }
  }

  /** Wraps a block in a method, with the imports and the two variables that the manual assumes. */
  private static String program(String name, String block) {
    Map<Boolean, String> parts =
        block
            .lines()
            .filter(line -> !line.startsWith("```"))
            .collect(
                Collectors.partitioningBy(
                    line -> line.startsWith("import "), Collectors.joining("\n")));
    return """
    import io.cairn.client.*;
    import java.nio.file.*;
    import java.time.*;
    import java.util.*;
    import java.util.concurrent.*;
    import java.util.stream.*;
    %s
    public class %s {
      public static DistributedKVStore store;
      public static CairnClient client;
      public static void run() throws Exception {
    %s
      }
    }
    """
        .formatted(parts.get(true), name, parts.get(false));
  }

  /** Returns the errors and warnings of the compiler. */
  private String compile(List<Path> sources) throws IOException {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    StringWriter said = new StringWriter();
    try (StandardJavaFileManager files = compiler.getStandardFileManager(null, null, null)) {
      boolean compiled =
          compiler
              .getTask(
                  said,
                  files,
                  null,
                  List.of("-proc:none", "-Xlint:all,-path,-try", "-d", directory.toString()),
                  null,
                  files.getJavaFileObjectsFromPaths(sources))
              .call();
      return compiled ? said.toString() : "not compiled: " + said;
    }
  }
}
