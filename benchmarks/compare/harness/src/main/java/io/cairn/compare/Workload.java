package io.cairn.compare;

import io.cairn.compare.servers.CairnStore;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A load under which the sides take turns.
 *
 * @param name as on the command line
 * @param variant see {@link Contender#variant}
 * @param hasSlowDisk true if each force takes 1 ms more
 */
record Workload(String name, Section section, Work work, String variant, boolean hasSlowDisk) {
  private static final Pattern FORM =
      Pattern.compile("([^:]+)(?::([1-9]\\d{0,3}))?(:unary)?(:slow)?");
  private static final int IN_FLIGHT = 256;

  /**
   * Parses {@code NAME[:IN_FLIGHT][:unary][:slow]}. NAME is a section's id without its first word.
   */
  static Workload parse(String text, Options options) {
    Map<String, Section> sections = new LinkedHashMap<>();
    for (Section section : Plan.of(options.nodes(), options.stores(), options.only())) {
      sections.put(section.id().split("-", 2)[1], section);
    }
    Matcher parts = FORM.matcher(text);
    Section section = parts.matches() ? sections.get(parts.group(1)) : null;
    if (section == null) {
      throw new IllegalArgumentException(
          "\"%s\" is not NAME[:IN_FLIGHT][:unary][:slow] with a name of %s"
              .formatted(text, sections.keySet()));
    }
    int inFlight = parts.group(2) == null ? IN_FLIGHT : Integer.parseInt(parts.group(2));
    return new Workload(
        text,
        section,
        new Work(inFlight, Options.SMALL_BYTES),
        parts.group(3) == null ? "" : "unary",
        parts.group(4) != null);
  }

  /** Returns the side's name in the samples; empty if it cannot run this load. */
  Optional<String> label(Side side) {
    String suffix = hasSlowDisk ? ", slow disk" : "";
    if (side.store() instanceof CairnStore) {
      return Optional.of(side.label() + (variant.isEmpty() ? "" : ", a call each") + suffix);
    }
    if (hasSlowDisk && side.name().equals("etcd")) {
      return Optional.empty(); // Go does not force through the C library
    }
    return section.contenders().stream()
        .filter(one -> one.store().equals(side.name()) && one.variant().equals(variant))
        .map(one -> one.label() + suffix)
        .findFirst();
  }
}
