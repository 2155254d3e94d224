import io.cairn.client.CairnClient;
import io.cairn.client.CairnException;
import io.cairn.client.Changes;
import io.cairn.client.DistributedKVStore;
import io.cairn.client.Lock;
import io.cairn.client.WatchOptions;
import io.cairn.node.CairnMember;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.jar.JarFile;

/** With a data directory and Cairn's jars, uses a member and its clients. Without, only connects. */
public final class Program {
  public static void main(String[] arguments) throws Exception {
    if (arguments.length == 0) {
      try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"));
          CairnClient client = CairnClient.connect("127.0.0.1:" + silent.getLocalPort())) {
        client.get(new byte[1]);
      }
      return;
    }
    for (int i = 1; i < arguments.length; i++) {
      verifyClasses(arguments[i]);
    }
    try (CairnMember member =
        CairnMember.builder().dataDir(Path.of(arguments[0])).listen("127.0.0.1:0").start()) {
      String address = "127.0.0.1:" + member.port();
      use(member.client());
      use(CairnClient.connect(address));
      use(CairnClient.builder().endpoints(address).ownThread(true).pipelining(false).build());
    }
  }

  /** The JVM verifies a class before it lists its methods. */
  private static void verifyClasses(String jar) throws Exception {
    try (JarFile file = new JarFile(jar)) {
      for (String entry : file.stream().map(Object::toString).toList()) {
        if (entry.endsWith(".class")) {
          String name = entry.replace(".class", "").replace('/', '.');
          Class.forName(name, false, Program.class.getClassLoader()).getDeclaredMethods();
        }
      }
    }
  }

  private static void use(CairnClient client) {
    try (DistributedKVStore store = DistributedKVStore.over(client);
        Changes changes = client.watch(WatchOptions.key("tea"));
        Lock lock = store.lock("lock", Duration.ofMinutes(1))) {
      store.put("tea", "green");
      while (changes.next().changes().isEmpty()) {}
      assert lock.isHeld() && "green".equals(store.get("tea")) && store.keys().size() == 2;
      try {
        throw new AssertionError(store.increment("tea", 1));
      } catch (CairnException refused) {
        assert refused.reason().name().equals("NOT_A_NUMBER") : refused;
      }
      store.clear();
    }
  }
}
