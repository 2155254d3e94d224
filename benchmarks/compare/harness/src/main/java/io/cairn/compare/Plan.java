package io.cairn.compare;

import io.cairn.compare.report.Report;
import java.io.IOException;
import java.util.List;

/** The settings of a {@link SideBySide} run. Each side runs one of the loads. */
record Plan(Options options, List<Side> sides, List<Workload> loads, Report report) {
  /** Makes the plans that follow the first, while the nodes stay. */
  interface Source {
    /** Returns the plan of the command line with these further options. */
    Plan with(List<String> options) throws IOException;
  }

  Plan {
    List<Side> all = sides;
    sides =
        all.stream()
            .filter(side -> loads.isEmpty() || loads.stream().anyMatch(load -> load.suits(side)))
            .toList();
    for (Workload load : loads) {
      if (all.stream().noneMatch(load::suits)) {
        throw new IllegalArgumentException("no side can run " + load.name());
      }
    }
  }
}
