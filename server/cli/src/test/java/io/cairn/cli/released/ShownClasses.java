package io.cairn.cli.released;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the classes that a manual names, and those to which their signatures lead. */
final class ShownClasses {
  /** The packages for programs. A class in them is supported only if the manual leads to it. */
  static final Set<String> PUBLIC_PACKAGES =
      Set.of("io.cairn.client", "io.cairn.spring", "io.cairn.test");

  /** The classes for programs in internal packages. The exceptions are in no signature. */
  private static final Set<String> PUBLIC_CLASSES =
      Set.of(
          "io.cairn.api.Failure",
          "io.cairn.node.CairnMember",
          "io.cairn.node.config.ConfigException",
          "io.cairn.node.data.NodeStartException");

  /** The Javadoc of a class that is public only because Cairn's own modules share it. */
  private static final Pattern INTERNAL = Pattern.compile("(?m)^(/\\*| )\\*.*\\bInternal:");

  private static final Pattern SOURCE = Pattern.compile(".*/src/main/java/(.*)\\.java");
  private static final Pattern WORD = Pattern.compile("[\\w$]+");

  /** The classes that protoc generates follow from the protos, which have their own guard. */
  private static final Pattern HANDWRITTEN = Pattern.compile("io\\.cairn\\.(?!v1\\.)[\\w.$]+");

  private final Set<String> candidates = new TreeSet<>();

  /**
   * @param classes the binary names of Cairn's classes on the class path
   * @param sources a folder with their source files
   */
  ShownClasses(Collection<String> classes, Path sources)
      throws IOException, ClassNotFoundException {
    Set<String> internal = internalClasses(sources);
    for (String name : classes) {
      String outermost = name.replaceFirst("\\$.*", "");
      boolean isListed =
          PUBLIC_CLASSES.contains(outermost)
              || PUBLIC_PACKAGES.contains(name.substring(0, name.lastIndexOf('.')));
      if (isListed && !internal.contains(outermost) && isPublic(name)) {
        candidates.add(name);
      }
    }
  }

  /** Returns the promises of the classes to which the manual leads, except the hidden ones. */
  Set<String> promises(String manual, Predicate<String> isHidden) throws ClassNotFoundException {
    Set<String> words = words(manual + " " + PUBLIC_CLASSES);
    Set<String> promises = new TreeSet<>();
    Set<String> unreached = new TreeSet<>(candidates);
    while (true) {
      List<String> reached =
          unreached.stream()
              .filter(name -> words.contains(name.substring(name.lastIndexOf('.') + 1)))
              .toList();
      if (reached.isEmpty()) {
        return promises;
      }
      reached.forEach(unreached::remove);
      for (String promise : JavaSignatures.of(reached)) {
        if (!isHidden.test(promise) && namesOnlyCandidates(promise)) {
          promises.add(promise);
          words.addAll(words(promise));
        }
      }
    }
  }

  private boolean namesOnlyCandidates(String promise) {
    return HANDWRITTEN
        .matcher(promise)
        .results()
        .allMatch(name -> candidates.contains(name.group()));
  }

  private static Set<String> words(String text) {
    return WORD.matcher(text)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  private static Set<String> internalClasses(Path sources) throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.walk(sources)) {
      for (Path file : files.toList()) {
        Matcher source = SOURCE.matcher(file.toString());
        if (source.matches() && INTERNAL.matcher(Files.readString(file)).find()) {
          names.add(source.group(1).replace('/', '.'));
        }
      }
    }
    return names;
  }

  private static boolean isPublic(String name) throws ClassNotFoundException {
    for (Class<?> type = JavaSignatures.load(name); type != null; type = type.getEnclosingClass()) {
      if (!Modifier.isPublic(type.getModifiers())) {
        return false;
      }
    }
    return true;
  }
}
