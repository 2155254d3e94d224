package io.cairn.cli.backup;

import io.cairn.fuzz.FuzzTarget;
import java.util.List;
import picocli.CommandLine.TypeConversionException;

/** The time of a restore point. */
public final class TimeTargets {
  private TimeTargets() {}

  public static List<FuzzTarget> all() {
    return List.of(
        FuzzTarget.ofText(
                "time",
                new TimeConverter()::convert,
                "2026-12-24T17:30:00Z",
                "+12026-12-24 18:30 +0100")
            .refusing(TypeConversionException.class));
  }
}
