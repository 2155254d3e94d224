package io.cairn.docs;

import static org.assertj.core.api.Assertions.assertThat;

import io.cairn.client.DistributedKVStore;
import io.cairn.node.CairnMember;
import io.cairn.replication.core.AtOnce;
import io.cairn.replication.core.TestPorts;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the member sample of docs/use/java-client.md and runs three instances of it, as the page
 * says.
 */
class MemberSampleTest {
  @TempDir private Path directory;

  @Test
  @Tag("cluster")
  void threeProgramsAreACluster() throws Exception {
    String sample =
        Markdown.read("docs/use/java-client.md")
            .section("A member of the cluster")
            .blocks("java")
            .get(0);
    JavaSample.compile(
        JavaSample.IMPORTS
            + withFreePorts(sample.replace("\"data-\"", "\"" + directory + "/data-\"")),
        "public static CairnMember main(String... args)",
        "return member;",
        System.getProperty("java.class.path"),
        directory);
    ExecutorService programs = Executors.newFixedThreadPool(3);
    try (URLClassLoader loader = new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
      Method main = loader.loadClass("Sample").getMethod("main", String[].class);
      List<CompletableFuture<CairnMember>> started =
          Stream.of("1", "2", "3")
              .map(id -> CompletableFuture.supplyAsync(() -> run(main, id), programs))
              .toList();
      List<CairnMember> members = started.stream().map(CompletableFuture::join).toList();
      try (DistributedKVStore store = members.getFirst().store()) {
        assertThat(store.keys()).containsExactly("visitor/1", "visitor/2", "visitor/3");
      } finally {
        AtOnce.forEach(members, CairnMember::close);
      }
    } finally {
      programs.shutdown();
    }
  }

  private static CairnMember run(Method main, String id) {
    try {
      return (CairnMember) main.invoke(null, (Object) new String[] {id});
    } catch (ReflectiveOperationException failed) {
      throw new IllegalStateException(failed);
    }
  }

  /** Replaces the sample's ports with free ones, because they may be in use. */
  private static String withFreePorts(String sample) {
    Iterator<Integer> ports = TestPorts.take(6).iterator();
    return Pattern.compile("\\b74\\d\\d\\b")
        .matcher(sample)
        .replaceAll(port -> ports.next().toString());
  }
}
