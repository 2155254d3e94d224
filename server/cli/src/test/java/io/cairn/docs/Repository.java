package io.cairn.docs;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** The files of the checkout in which the tests run. */
final class Repository {
  /** Tests run in their module's folder. */
  static final Path ROOT = Path.of("..", "..").toAbsolutePath().normalize();

  private static final Pattern SOURCE =
      Pattern.compile("[^.]+|.*\\.(java|proto|pml|xml|txt|yaml|service|js|go|py)");

  private static final Set<String> NO_SOURCES = Set.of("target", "node_modules", "cairn-data");

  private Repository() {}

  /** Returns the text of code, protos, scripts and build files. */
  static Map<Path, String> sources() throws IOException {
    Map<Path, String> sources = new TreeMap<>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path folder, BasicFileAttributes attributes) {
            String name = String.valueOf(folder.getFileName());
            // The resources of tests hold what earlier releases wrote.
            boolean skipped =
                NO_SOURCES.contains(name)
                    || (name.startsWith(".") && !name.equals(".ci"))
                    || folder.endsWith("src/test/resources");
            return skipped && !folder.equals(ROOT)
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes)
              throws IOException {
            if (attributes.isRegularFile()
                && SOURCE.matcher(String.valueOf(file.getFileName())).matches()) {
              sources.put(file, new String(Files.readAllBytes(file), StandardCharsets.UTF_8));
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return sources;
  }
}
