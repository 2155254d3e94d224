package io.cairn.cli.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.cli.Main;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Shell;
import io.cairn.replication.core.TestPorts;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;

/** Records the promises of the release on the class path. See {@code .ci/record-interfaces}. */
final class Recorder {
  private Recorder() {}

  /**
   * @param arguments the folder of the list, the release's checkout, and a working folder with the
   *     files "manual" and "not-shown"
   */
  public static void main(String[] arguments) throws Exception {
    Path list = Path.of(arguments[0]);
    Path work = Path.of(arguments[2]);
    Predicate<String> isHidden =
        Pattern.compile(String.join("|", Files.readAllLines(work.resolve("not-shown"))))
            .asPredicate();
    ShownClasses classes = new ShownClasses(classesOfCairn(), Path.of(arguments[1]).toRealPath());
    write(
        list.resolve("java.txt"),
        classes.promises(Files.readString(work.resolve("manual")), isHidden),
        isHidden);
    write(list.resolve("commands.txt"), Inputs.commands(), isHidden);
    write(list.resolve("settings.txt"), Inputs.settings(), isHidden);
    try (Outputs outputs = new Outputs(work, TestPorts.take(Outputs.PORTS), Recorder::run)) {
      long endNanos = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
      while (outputs.run("cluster status").isEmpty()) {
        if (System.nanoTime() - endNanos > 0) {
          throw new IllegalStateException("The cluster of the release does not become well.");
        }
        TimeUnit.MILLISECONDS.sleep(500);
      }
      write(list.resolve("outputs.txt"), outputs.read(), isHidden);
    }
  }

  private static void write(Path file, Set<String> promises, Predicate<String> isHidden)
      throws IOException {
    new Baseline(file).write(promises.stream().filter(isHidden.negate()).toList());
  }

  private static List<String> classesOfCairn() throws IOException {
    List<String> names = new ArrayList<>();
    for (String jar : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (jar.matches(".*/cairn-[^/]*\\.jar")) {
        try (ZipFile zip = new ZipFile(jar)) {
          for (String entry : zip.stream().map(ZipEntry::getName).toList()) {
            String name = entry.replaceFirst("\\.class$", "").replace('/', '.');
            if (entry.endsWith(".class") && name.startsWith("io.cairn.")) {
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
    Shell shell =
        new Shell(
            InputStream.nullInputStream(),
            new DataOut(out),
            new PrintStream(OutputStream.nullOutputStream(), true, UTF_8),
            "",
            Map.of());
    try {
      Method run = Main.class.getDeclaredMethod("run", Shell.class, String[].class);
      run.setAccessible(true);
      return run.invoke(null, shell, words.toArray(String[]::new)).equals(0)
          ? out.toString(UTF_8)
          : "";
    } catch (ReflectiveOperationException failed) {
      throw new LinkageError("The release runs its commands in another way.", failed);
    }
  }
}
