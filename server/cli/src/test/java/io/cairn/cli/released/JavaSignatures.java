package io.cairn.cli.released;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.spi.ToolProvider;

/** The signatures of classes, as the JDK's javap prints them. */
final class JavaSignatures {
  private static final Pattern TYPE = Pattern.compile("(.*(?:class|interface)) ([\\w.$]+).* \\{");

  /** No caller depends on these modifiers. */
  private static final Pattern NOISE =
      Pattern.compile("\\b(final|synchronized|volatile|native|abstract|default) |java\\.lang\\.|;");

  private JavaSignatures() {}

  static Class<?> load(String name) throws ClassNotFoundException {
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
