package io.cairn.cli.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.replication.core.TestPorts;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Records the promises of the release on the class path. See {@code .ci/record-interfaces}. */
final class Recorder {
  private Recorder() {}

  /**
   * @param arguments the folder of all releases, this one's name, a folder for nodes, its checkout
   */
  public static void main(String[] arguments) throws Exception {
    Path releases = Path.of(arguments[0]);
    String release = arguments[1];
    new Baseline(releases, "java.txt")
        .write(release, JavaSignatures.of(supportedClasses(Path.of(arguments[3]))));
    new Baseline(releases, "commands.txt").write(release, Inputs.commands());
    new Baseline(releases, "settings.txt").write(release, Inputs.settings());
    try (Outputs outputs =
        new Outputs(Path.of(arguments[2]), TestPorts.take(Outputs.PORTS), Recorder::run)) {
      long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
      while (outputs.run("cluster status").isEmpty()) {
        if (System.nanoTime() - endNanos > 0) {
          throw new IllegalStateException("The cluster of the release does not become well.");
        }
        TimeUnit.MILLISECONDS.sleep(500);
      }
      new Baseline(releases, "outputs.txt").write(release, outputs.read());
    }
  }

  private static List<String> supportedClasses(Path checkout)
      throws IOException, ClassNotFoundException {
    Set<String> internal = JavaSignatures.internalClasses(checkout.toRealPath());
    List<String> names = new ArrayList<>();
    for (String jar : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (jar.matches(".*/cairn-[^/]*\\.jar")) {
        try (ZipFile zip = new ZipFile(jar)) {
          for (String entry : zip.stream().map(ZipEntry::getName).toList()) {
            String name = entry.replaceFirst("\\.class$", "").replace('/', '.');
            if (entry.endsWith(".class") && JavaSignatures.isSupported(name, internal)) {
              names.add(name);
            }
          }
        }
      }
    }
    return names;
  }

  /** Runs a command in this process. */
  private static String run(List<String> words) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    try {
      Method run = Inputs.methodOfMain("run");
      Constructor<?> shell = run.getParameterTypes()[0].getDeclaredConstructors()[0];
      Constructor<?> dataOut =
          shell.getParameterTypes()[1].getDeclaredConstructor(OutputStream.class);
      shell.setAccessible(true);
      dataOut.setAccessible(true);
      Object exitCode =
          run.invoke(
              null,
              shell.newInstance(
                  InputStream.nullInputStream(),
                  dataOut.newInstance(out),
                  new PrintStream(OutputStream.nullOutputStream(), true, UTF_8),
                  "",
                  Map.of()),
              words.toArray(String[]::new));
      return exitCode.equals(0) ? out.toString(UTF_8) : "";
    } catch (ReflectiveOperationException failed) {
      throw new LinkageError("The release makes its Shell in another way.", failed);
    }
  }
}
