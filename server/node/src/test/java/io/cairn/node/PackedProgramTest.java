package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.cairn.client.DistributedKVStore;
import io.cairn.replication.core.TestJvm;
import java.io.File;
import java.io.IOException;
import java.lang.ref.WeakReference;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A program that is packed into one jar, and loaded and unloaded as an application server does. */
@Tag("slow")
@Tag("drawn")
class PackedProgramTest {

  @Test
  void itRunsAndLeavesNoClassLoaderBehind(@TempDir Path folder) throws Exception {
    Path hosts = Files.writeString(folder.resolve("hosts"), "127.0.0.1 localhost cairn_node_1\n");
    // The JDK keeps the last record that it has linked in a soft reference, which is no leak: it is
    // cleared after a while, or when memory is short. Here each collection clears it.
    List<String> flags =
        TestJvm.ownFlags("-Djdk.net.hosts.file=" + hosts, "-XX:SoftRefLRUPolicyMSPerMB=0");
    TestJvm.run(TestJvm.command(flags, Host.class, folder.toString()), 240).assertSucceeded();
  }

  /** The application server. */
  public static final class Host {
    private Host() {}

    public static void main(String[] args) throws Exception {
      // Java's thread that waits for processes keeps the classes of its first user for a minute.
      String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
      new ProcessBuilder(java, "-version").inheritIO().start().waitFor();
      WeakReference<ClassLoader> loader = run(Embedded.class, Path.of(args[0], "embedded"));
      await()
          .atMost(Duration.ofSeconds(60))
          .until(() -> {
            System.gc();
            return loader.refersTo(null);
          });
      run(Connected.class, Path.of(args[0], "member"));
    }

    @SuppressWarnings("unchecked")
    private static WeakReference<ClassLoader> run(Class<?> program, Path folder) throws Exception {
      List<URL> jars = new ArrayList<>();
      for (String jar : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
        jars.add(Path.of(jar).toUri().toURL());
      }
      ClassLoader loader = new OneJar(jars);
      Thread.currentThread().setContextClassLoader(loader);
      ((Consumer<Path>) loader.loadClass(program.getName()).getConstructor().newInstance())
          .accept(folder);
      Thread.currentThread().setContextClassLoader(null);
      return new WeakReference<>(loader);
    }
  }

  /** Has lost grpc-core's lists of services to other jars' files of the same names. */
  private static final class OneJar extends URLClassLoader {
    OneJar(List<URL> jars) {
      super(jars.toArray(URL[]::new), getPlatformClassLoader());
    }

    @Override
    public Enumeration<URL> getResources(String name) throws IOException {
      List<URL> found = Collections.list(super.getResources(name));
      found.removeIf(url -> url.toString().contains("/grpc-core-"));
      return Collections.enumeration(found);
    }
  }

  /** Opens its store twice, because the second one must do without what the loader has ended. */
  public static final class Embedded implements Consumer<Path> {
    @Override
    public void accept(Path folder) {
      for (int i = 1; i <= 2; i++) {
        try (DistributedKVStore store = DistributedKVStore.open(folder)) {
          for (int n = 0; n < 100; n++) { // a busy log, and then a bulk load, make system calls
            store.put("key" + i, "x".repeat(n < 70 ? 2_000 : 200_000));
          }
          store.put("key" + i, "value");
          assertThat(store.get("key1")).isEqualTo("value");
          assertThat(store.keys()).hasSize(i);
        }
      }
    }
  }

  /** Calls a node over the network, by a name as Docker Compose gives them. */
  public static final class Connected implements Consumer<Path> {
    @Override
    public void accept(Path folder) {
      try (CairnMember member =
              CairnMember.builder()
                  .set("data-dir", folder.toString())
                  .set("listen", "127.0.0.1:0")
                  .start();
          DistributedKVStore byName = DistributedKVStore.connect("cairn_node_1:" + member.port());
          DistributedKVStore byAddress = DistributedKVStore.connect("127.0.0.1:" + member.port())) {
        byName.put("key", "value");
        assertThat(byAddress.get("key")).isEqualTo("value");
      }
    }
  }
}
