package io.cairn.cli.released;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;
import java.util.stream.Stream;

/**
 * The signatures of the supported classes, as the JDK's javap prints them. The classes that protoc
 * generates follow from the protos, which have their own guard.
 */
final class JavaSignatures {
  static final Set<String> SUPPORTED_PACKAGES =
      Set.of(
          "io.cairn.api",
          "io.cairn.client",
          "io.cairn.client.spi",
          "io.cairn.spring",
          "io.cairn.storage",
          "io.cairn.test");

  /** The supported classes of packages that are otherwise internal. */
  private static final Set<String> SUPPORTED_CLASSES =
      Set.of(
          "io.cairn.node.CairnMember",
          "io.cairn.node.config.ConfigException",
          "io.cairn.node.data.NodeStartException");

  /** The Javadoc of a class that is public only because Cairn's own modules share it. */
  private static final Pattern INTERNAL = Pattern.compile("(?m)^(/\\*| )\\*.*\\bInternal:");

  private static final Pattern SOURCE = Pattern.compile(".*/src/main/java/(.*)\\.java");
  private static final Pattern TYPE = Pattern.compile("(.*(?:class|interface)) ([\\w.$]+).* \\{");

  /** No caller depends on these modifiers. */
  private static final Pattern NOISE =
      Pattern.compile("\\b(final|synchronized|volatile|native|abstract|default) |java\\.lang\\.|;");

  private JavaSignatures() {}

  /** Returns the classes of a checkout whose Javadoc says "Internal:". */
  static Set<String> internalClasses(Path checkout) throws IOException {
    Set<String> names = new TreeSet<>();
    try (Stream<Path> files = Files.walk(checkout)) {
      for (Path file : files.toList()) {
        Matcher source = SOURCE.matcher(file.toString());
        if (source.matches() && INTERNAL.matcher(Files.readString(file)).find()) {
          names.add(source.group(1).replace('/', '.'));
        }
      }
    }
    return names;
  }

  static boolean isSupported(String name, Set<String> internalClasses)
      throws ClassNotFoundException {
    String outermost = name.replaceFirst("\\$.*", "");
    boolean isListed =
        SUPPORTED_CLASSES.contains(outermost)
            || SUPPORTED_PACKAGES.contains(name.substring(0, name.lastIndexOf('.')));
    if (!isListed || internalClasses.contains(outermost)) {
      return false;
    }
    for (Class<?> type = load(name); type != null; type = type.getEnclosingClass()) {
      if (!Modifier.isPublic(type.getModifiers())) {
        return false;
      }
    }
    return true;
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, JavaSignatures.class.getClassLoader());
  }

  /** Returns the promises of these classes on the class path; none for a class that is missing. */
  static Set<String> of(Collection<String> classes) throws ClassNotFoundException {
    List<String> arguments =
        new ArrayList<>(List.of("-protected", "-cp", System.getProperty("java.class.path")));
    arguments.addAll(classes);
    StringWriter listing = new StringWriter();
    PrintWriter out = new PrintWriter(listing);
    ToolProvider.findFirst("javap").orElseThrow().run(out, out, arguments.toArray(String[]::new));
    Set<String> promises = new TreeSet<>();
    String owner = "";
    for (String line : listing.toString().lines().toList()) {
      Matcher type = TYPE.matcher(line);
      if (type.matches()) {
        owner = type.group(2);
        addType(load(owner), promises);
      } else if (line.startsWith("  ")) {
        String inPackage = owner.substring(0, owner.lastIndexOf('.') + 1);
        String member = NOISE.matcher(line.strip()).replaceAll("").replaceFirst("^public ", "");
        promises.add(owner + ": " + member.replace(inPackage, ""));
      }
    }
    return promises;
  }

  /** Adds each fact by itself, because a class may gain supertypes or stop being final. */
  private static void addType(Class<?> type, Set<String> promises) {
    String owner = type.getName() + ": ";
    int modifiers = type.getModifiers();
    if (Modifier.isPublic(modifiers)) {
      promises.add(owner + (type.isInterface() ? "is a public interface" : "is a public class"));
    }
    if (!Modifier.isFinal(modifiers) && !type.isSealed()) {
      promises.add(owner + "can be extended");
    }
    addSupertypes(owner, type, promises);
  }

  private static void addSupertypes(String owner, Class<?> type, Set<String> promises) {
    List<Class<?>> direct = new ArrayList<>(List.of(type.getInterfaces()));
    if (type.getSuperclass() != null && type.getSuperclass() != Object.class) {
      direct.add(type.getSuperclass());
    }
    for (Class<?> supertype : direct) {
      if (Modifier.isPublic(supertype.getModifiers())) {
        promises.add(owner + "extends " + supertype.getName().replace("java.lang.", ""));
      }
      addSupertypes(owner, supertype, promises);
    }
  }
}
