package io.cairn.node.process;

import io.cairn.node.data.NodeStartException;
import io.cairn.storage.engine.StoreResources;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLConnection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Properties;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Guards a node that is embedded in a program whose build chose other library versions. At start,
 * it refuses untested versions of RocksDB, Chronicle Queue and Ratis, which keep the data. It also
 * turns a {@link LinkageError} into a message that names the library version to use.
 */
public final class Libraries {

  /** For each artifact whose version is checked, a class that it contains. */
  private static final List<Map.Entry<String, String>> CHECKED =
      List.of(
          Map.entry("net.openhft:chronicle-queue", "net/openhft/chronicle/queue/ChronicleQueue"),
          Map.entry("org.apache.ratis:ratis-server", "org/apache/ratis/server/impl/RaftServerImpl"),
          Map.entry("org.apache.ratis:ratis-server-api", "org/apache/ratis/server/RaftServer"),
          Map.entry("org.apache.ratis:ratis-common", "org/apache/ratis/conf/RaftProperties"),
          Map.entry("org.apache.ratis:ratis-client", "org/apache/ratis/client/RaftClient"),
          Map.entry("org.apache.ratis:ratis-grpc", "org/apache/ratis/grpc/GrpcFactory"));

  /** The series of releases 0.1 to 0.6, which a program may have pinned. */
  private static final String EARLIER_ROCKSDB = "11.8.";

  private Libraries() {}

  /**
   * Refuses the versions that Cairn was not tested with. They may link and run, and still lose
   * data.
   */
  public static void check() {
    String rocksDb = StoreResources.rocksDbVersion();
    if (!rocksDb.startsWith(EARLIER_ROCKSDB)) {
      check("org.rocksdb:rocksdbjni", rocksDb);
    }
    CHECKED.forEach(each -> check(each.getKey(), versionOrNull(each.getKey(), each.getValue())));
  }

  /**
   * Accepts the first two numbers of the version that Cairn was built with.
   *
   * @param found null if it is unknown, as in some shaded programs
   */
  static void check(String artifact, @Nullable String found) {
    List<String> names = List.of(artifact.split(":", -1));
    String library =
        builtVersions().getProperty(names.get(0)); // null if shading has renamed the group
    if (found == null || library == null) {
      return;
    }
    String built = library.split(" ", -1)[1];
    String series = built.replaceFirst("^(\\d+\\.\\d+).*", "$1");
    if (!found.matches(Pattern.quote(series) + "(\\D.*)?")) {
      throw new NodeStartException(
          "This program has "
              + names.get(1)
              + " "
              + found
              + ", but Cairn supports only "
              + (series.equals(built) ? built : series + ".x")
              + ": set "
              + artifact
              + " to "
              + built
              + " in the dependency management of your build.");
    }
  }

  /**
   * Reads the version from the {@code pom.properties} in the jar that provides the class. The same
   * file in another jar does not tell which version is loaded.
   */
  private static @Nullable String versionOrNull(String artifact, String className) {
    ClassLoader loader = Libraries.class.getClassLoader();
    String classFile = className + ".class";
    String pomProperties = "META-INF/maven/" + artifact.replace(':', '/') + "/pom.properties";
    try {
      String beside =
          String.valueOf(loader.getResource(classFile)).replace(classFile, pomProperties);
      for (URL url : Collections.list(loader.getResources(pomProperties))) {
        if (url.toString().equals(beside)) {
          URLConnection connection = url.openConnection();
          connection.setUseCaches(false); // else the jar stays open after the program is unloaded
          try (InputStream file = connection.getInputStream()) {
            Properties properties = new Properties();
            properties.load(file);
            return properties.getProperty("version");
          }
        }
      }
      return null;
    } catch (IOException unreadable) {
      return null;
    }
  }

  public static NodeStartException explain(LinkageError mismatch) {
    Throwable first = mismatch;
    while (first.getCause() != null) {
      first = first.getCause();
    }
    // The missing class or member, such as 'void org.rocksdb.Cache.use(int)'.
    String missing = String.valueOf(mismatch.getMessage()).replace('/', '.');
    String owner = missing.replaceFirst("\\(.*", "").replaceFirst(".*[ ']", "");
    if (mismatch instanceof NoClassDefFoundError
        && missing.matches(
            "(java|jdk|com\\.sun\\.(net|management)|javax\\.(management|naming))\\..*")) {
      return JvmRequirements.lacksModules(mismatch);
    }
    String all = missing + " " + first;
    Map<String, String> versions = new TreeMap<>();
    builtVersions().forEach((name, version) -> versions.put(name + ".", (String) version));
    return new NodeStartException(
        "The class path has a library in a version that Cairn does not work with: use "
            + firstOf(versions, owner::startsWith)
                .or(() -> firstOf(versions, all::contains))
                .orElseGet(() -> String.join(", ", versions.values()))
            + " ("
            + first
            + ").",
        mismatch);
  }

  private static Optional<String> firstOf(Map<String, String> versions, Predicate<String> isMeant) {
    return versions.entrySet().stream()
        .filter(library -> isMeant.test(library.getKey()))
        .map(Map.Entry::getValue)
        .findFirst();
  }

  /** Returns the name and version of each library that Cairn was built with, by package prefix. */
  private static Properties builtVersions() {
    Properties versions = new Properties();
    try (InputStream file =
        Libraries.class.getResourceAsStream("/io/cairn/node/libraries.properties")) {
      versions.load(Objects.requireNonNull(file));
      return versions;
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
  }
}
