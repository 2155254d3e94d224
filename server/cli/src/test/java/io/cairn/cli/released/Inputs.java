package io.cairn.cli.released;

import io.cairn.cli.Main;
import io.cairn.cli.shell.Shell;
import io.cairn.node.config.Setting;
import io.cairn.node.config.Settings;
import java.lang.reflect.Method;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The commands, flags and settings that operators type. */
final class Inputs {
  private Inputs() {}

  static Set<String> commands() throws ReflectiveOperationException {
    Method parser = Main.class.getDeclaredMethod("commandLine", Shell.class, String.class);
    parser.setAccessible(true);
    Set<String> promises = new TreeSet<>();
    add("cairn", (CommandLine) parser.invoke(null, Shell.ofProcess(), ""), promises);
    return promises;
  }

  private static void add(String words, CommandLine command, Set<String> promises) {
    String owner = words + ": ";
    CommandSpec spec = command.getCommandSpec();
    promises.add(owner + "is a command");
    for (OptionSpec option : spec.options()) {
      for (String name : option.names()) {
        add(owner + name, option, promises);
      }
    }
    for (int i = 0; i < spec.positionalParameters().size(); i++) {
      add(owner + "argument " + (i + 1), spec.positionalParameters().get(i), promises);
    }
    command.getSubcommands().forEach((name, sub) -> add(words + " " + name, sub, promises));
  }

  private static void add(String name, ArgSpec argument, Set<String> promises) {
    promises.add(argument.isOption() && argument.arity().max() > 0 ? name + "=" : name);
    if (argument.type().isEnum()) {
      for (Object choice : argument.type().getEnumConstants()) {
        promises.add(name + "=" + choice.toString().toLowerCase(Locale.ROOT));
      }
    }
  }

  static Set<String> settings() {
    Set<String> promises = new TreeSet<>();
    for (Setting setting : Settings.ALL) {
      String owner = setting.key() + ": ";
      promises.add(owner + "kind " + setting.kind());
      promises.add(owner + "$" + setting.environmentName());
      if (!setting.range().isEmpty()) {
        promises.add(owner + "accepts " + setting.min());
        promises.add(owner + "accepts " + setting.max());
      }
    }
    return promises;
  }

  /** True if the promise names a number in the range of its setting, which may have grown since. */
  static boolean isInRange(String promise) {
    String[] parts = promise.split(": accepts ", -1);
    return parts.length == 2
        && Settings.ALL.stream()
            .filter(setting -> setting.key().equals(parts[0]))
            .anyMatch(setting ->
                setting.min() <= Long.parseLong(parts[1])
                    && Long.parseLong(parts[1]) <= setting.max());
  }
}
