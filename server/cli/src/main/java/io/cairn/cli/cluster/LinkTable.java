package io.cairn.cli.cluster;

import io.cairn.cli.cluster.ClusterLinks.Link;
import io.cairn.cli.shell.DataOut;
import io.cairn.cli.shell.Table;
import io.cairn.cli.shell.Units;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Prints the round trips between the nodes: a matrix for a few nodes, a summary for many. */
final class LinkTable {
  private static final int MAX_COLUMNS = 7;

  private LinkTable() {}

  /**
   * @param all true to list every link of a large cluster too
   */
  static void print(DataOut out, List<Link> links, boolean all) {
    if (links.isEmpty()) {
      return;
    }
    out.println("");
    List<Integer> nodeIds =
        links.stream()
            .flatMap(link -> Stream.of(link.from(), link.to()))
            .distinct()
            .sorted()
            .toList();
    if (nodeIds.size() <= MAX_COLUMNS) {
      matrix(links, nodeIds).print(out);
    } else if (all) {
      Table table = new Table("link", "round trip");
      links.forEach(link -> table.row(name(link), link.text()));
      table.print(out);
    } else {
      out.println(summary(links) + "--all lists the " + Units.count(links.size()) + " links.");
    }
  }

  private static Table matrix(List<Link> links, List<Integer> nodeIds) {
    Table table = new Table(row("round trip", nodeIds.stream().map(to -> "to node " + to)));
    for (int from : links.stream().map(Link::from).distinct().toList()) {
      table.row(
          (Object[]) row("from node " + from, nodeIds.stream().map(to -> cell(links, from, to))));
    }
    return table;
  }

  private static String[] row(String first, Stream<String> others) {
    return Stream.concat(Stream.of(first), others).toArray(String[]::new);
  }

  private static String cell(List<Link> links, int from, int to) {
    return links.stream()
        .filter(link -> link.from() == from && link.to() == to)
        .map(Link::text)
        .findFirst()
        .orElse("-");
  }

  private static String summary(List<Link> links) {
    List<Link> measured =
        links.stream()
            .filter(link -> link.micros() > 0)
            .sorted(Comparator.comparingLong(Link::micros))
            .toList();
    if (measured.isEmpty()) {
      return "";
    }
    Link longest = measured.getLast();
    return "Round trips: median %s, longest %s (%s). "
        .formatted(
            ClusterLinks.roundTrip(measured.get(measured.size() / 2).micros()),
            ClusterLinks.roundTrip(longest.micros()),
            name(longest));
  }

  private static String name(Link link) {
    return "from node " + link.from() + " to node " + link.to();
  }
}
