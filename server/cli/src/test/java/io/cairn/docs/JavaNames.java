package io.cairn.docs;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.VariableTree;
import com.sun.source.util.JavacTask;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/**
 * The names in the repository's code, against which the names in the manual are checked. It reads
 * sources, because the manual also names tests, and modules that are not on this class path.
 */
final class JavaNames {
  /** The variables that the manual uses without declaring them. */
  private static final Map<String, String> VARIABLES =
      Map.of(
          "store", "DistributedKVStore",
          "client", "CairnClient",
          "tx", "TextTransaction",
          "member", "CairnMember",
          "watch", "Watch",
          "lock", "Lock",
          "election", "Election");

  /** Names of other projects that the manual mentions and our code does not use. */
  private static final Set<String> FOREIGN =
      Set.of(
          "DynamicPropertySource",
          "EnableSchedulerLock",
          "MAVEN_GPG_PASSPHRASE",
          "RangeError",
          "RegisterExtension",
          "SchedulerLock",
          "allEntries",
          "multiGetAsList",
          "publishNotReadyAddresses",
          "thenApplyAsync");

  /** A package of ours, a qualified name, or a single name with a capital or a parenthesis. */
  private static final Pattern NAME =
      Pattern.compile(
          "(?<![\\w/*$<-])(?<![\\w.]\\.)(?:(?<package>io\\.cairn(?:\\.[a-z]\\w*)*)\\.?)?"
              + "(?<first>[A-Za-z]\\w*)?(?:(?:\\(\\))?\\.(?<second>[A-Za-z]\\w*))?(?<call>\\()?");

  private static final Pattern WORD = Pattern.compile("[A-Za-z]\\w+");
  private static final Pattern TYPE =
      Pattern.compile("\\b(?:class|interface|enum|record) ([A-Z]\\w*)");
  private static final Pattern COMMENT = Pattern.compile("\\s*(\\*|/\\*|//)");
  private static final Set<String> FILE_ENDINGS = Set.of("java", "md", "txt", "csv");

  private final Map<Path, String> sources;
  private final Set<String> words = new HashSet<>(FOREIGN);
  private final Map<String, List<Path>> types = new HashMap<>();

  JavaNames(Map<Path, String> sources) {
    this.sources = sources;
    sources.forEach((file, text) -> {
      // These tests have wrong names on purpose.
      if (!file.toString().contains("/io/cairn/docs/")) {
        text.lines()
            .filter(line -> !COMMENT.matcher(line).lookingAt())
            .forEach(line -> index(file, line));
      } else {
        words.add(String.valueOf(file.getFileName()).replace(".java", ""));
      }
    });
  }

  private void index(Path file, String line) {
    WORD.matcher(line).results().forEach(word -> words.add(word.group()));
    if (file.toString().endsWith(".java")) {
      TYPE.matcher(line)
          .results()
          .forEach(
              type -> types.computeIfAbsent(type.group(1), name -> new ArrayList<>()).add(file));
    }
  }

  boolean hasType(String name) {
    return types.containsKey(name);
  }

  /** Returns the Java names in a piece of inline code that do not exist. */
  List<String> unknownIn(String code) {
    List<String> unknown = new ArrayList<>();
    Matcher name = NAME.matcher(code.replaceAll("\"[^\"]*\"", "\"\""));
    while (name.find()) {
      if (!exists(name, name.group().equals(code))) {
        unknown.add(name.group().replaceFirst("\\($", ""));
      }
    }
    return unknown;
  }

  private boolean exists(Matcher name, boolean standsAlone) {
    String inPackage = name.group("package");
    String first = name.group("first");
    String second = name.group("second");
    boolean isCall = name.group("call") != null;
    if (inPackage != null && !hasPackage(inPackage, first)) {
      return false;
    }
    if (first == null) {
      return second == null || !isCall || words.contains(second);
    }
    if (second == null) {
      // Capitals within a command stand for its arguments, and CAIRN_... are made from settings.
      boolean isConstant = first.matches("(?!CAIRN_)[A-Z\\d]+_\\w+") && standsAlone;
      boolean isCamelCase = first.matches("[a-z]+[A-Z].*|[A-Z].*[a-z].*");
      return !(isCall || isConstant || isCamelCase) || words.contains(first);
    }
    String type = VARIABLES.getOrDefault(first, first);
    if (FILE_ENDINGS.contains(second)) {
      return true;
    }
    if (hasType(type)) {
      return hasMember(type, second);
    }
    // A type of a library or of a proto; anything else is a setting or a file.
    boolean isJava = isCall || Character.isUpperCase(first.charAt(0));
    return !isJava || (words.contains(first) && words.contains(second));
  }

  private boolean hasPackage(String name, @Nullable String type) {
    String path = "/" + name.replace('.', '/') + "/" + (type == null ? "" : type + ".java");
    return name.startsWith("io.cairn.v1") // generated from the protos
        || sources.keySet().stream().anyMatch(file -> file.toString().contains(path));
  }

  private boolean hasMember(String type, String member) {
    JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
    try (StandardJavaFileManager files =
        compiler.getStandardFileManager(null, null, StandardCharsets.UTF_8)) {
      var units = files.getJavaFileObjectsFromPaths(types.getOrDefault(type, List.of()));
      JavacTask task = (JavacTask) compiler.getTask(null, files, null, null, null, units);
      for (CompilationUnitTree unit : task.parse()) {
        if (unit.getTypeDecls().stream().anyMatch(tree -> declares(tree, type, member))) {
          return true;
        }
      }
      return false;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean declares(Tree tree, String type, String member) {
    return tree instanceof ClassTree declared
        && declared.getMembers().stream()
            .anyMatch(each ->
                (nameOf(declared).equals(type) && nameOf(each).equals(member))
                    || declares(each, type, member));
  }

  private static String nameOf(Tree tree) {
    if (tree instanceof ClassTree type) {
      return type.getSimpleName().toString();
    }
    if (tree instanceof MethodTree method) {
      return method.getName().toString();
    }
    return tree instanceof VariableTree field ? field.getName().toString() : "";
  }
}
