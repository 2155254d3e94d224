package io.cairn.cli.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The line between supported and internal code, and the names of the jars as modules. */
class PackagesTest {
  private static final Pattern MODULE = Pattern.compile("<module>(.*)</module>");

  @Test
  void eachPackageIsSupportedOrSaysThatItIsInternal() throws IOException {
    for (Path jar : jars(Path.of("../.."))) {
      for (String name : packages(jar)) {
        if (!ShownClasses.PUBLIC_PACKAGES.contains(name)) {
          assertThat(jar.resolve("src/main/java/" + name.replace('.', '/') + "/package-info.java"))
              .content()
              .as("%s is not supported, so its Javadoc begins with \"Internal: \"", name)
              .containsPattern("\\A/\\*\\*[\\s*]*Internal[:,]");
        }
      }
    }
  }

  @Test
  void eachJarHasAModuleNameAndSharesNoPackage() throws IOException {
    List<String> packages = new ArrayList<>();
    for (Path jar : jars(Path.of("../.."))) {
      assertThat(jar.resolve("pom.xml")).content().contains("<cairn.module>io.cairn.");
      packages.addAll(packages(jar));
    }
    assertThat(packages).containsAll(ShownClasses.PUBLIC_PACKAGES).doesNotHaveDuplicates();
  }

  /** Returns the folders of the Maven modules that have main code. */
  private static List<Path> jars(Path folder) throws IOException {
    List<Path> jars = new ArrayList<>();
    if (Files.isDirectory(folder.resolve("src/main/java"))) {
      jars.add(folder);
    }
    for (Matcher module = MODULE.matcher(Files.readString(folder.resolve("pom.xml")));
        module.find(); ) {
      jars.addAll(jars(folder.resolve(module.group(1))));
    }
    return jars;
  }

  private static List<String> packages(Path jar) throws IOException {
    Path sources = jar.resolve("src/main/java");
    try (Stream<Path> files = Files.walk(sources)) {
      return files
          .filter(file -> file.toString().endsWith(".java"))
          .map(file -> String.valueOf(sources.relativize(file).getParent()).replace('/', '.'))
          .distinct()
          .toList();
    }
  }
}
