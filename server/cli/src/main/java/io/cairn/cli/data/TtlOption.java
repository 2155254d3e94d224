package io.cairn.cli.data;

import com.google.common.collect.ObjectArrays;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.client.WriteOption;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The option for a key that expires. */
final class TtlOption {

  @Option(
      names = "--ttl",
      order = 64,
      paramLabel = "TIME",
      converter = DurationConverter.TimeToLive.class,
      description = "The key expires after this time, such as 500ms, 30s, 5m, 12h or 7d.")
  @Nullable Duration ttl;

  /** Returns the command's other options together with this one. */
  WriteOption[] with(WriteOption... others) {
    return ttl == null ? others : ObjectArrays.concat(others, WriteOption.expireAfter(ttl));
  }
}
