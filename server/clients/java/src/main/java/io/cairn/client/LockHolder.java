package io.cairn.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Printable;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.time.temporal.ChronoUnit;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The process that holds a {@link Lock}, as that process describes itself. The lock's key has a
 * value such as {@code process 4711 on web-3 since 2027-01-05T08:00:00Z 5be0c2d13fa91c0b}.
 *
 * @param pid the id of the process on its host
 * @param host null if the holder's client is of release 0.5 or older
 * @param since when it took the lock, by its own clock; null for such a client too
 * @param candidate the holder's name in an {@link Election}; null for a plain lock
 */
public record LockHolder(
    long pid, @Nullable String host, @Nullable Instant since, @Nullable String candidate) {

  private static final Pattern VALUE =
      Pattern.compile(
          "(?s)(?:(?<candidate>.*) (?=process,))?process[ ,](?<pid>\\d{1,18})"
              + "(?:[ ,]on[ ,](?<host>[\\w.-]+)[ ,]since[ ,](?<since>\\d{4}-[\\w:.-]+))?[ ,][0-9a-f]{16}");

  private static final SecureRandom RANDOM = new SecureRandom();

  /** Looked up on first use, so that only a process that takes a lock pays for it. */
  private static final class Host {
    static final String NAME = hostName().strip().replaceAll("[^\\w.-]|^$", "_");
  }

  /** Returns the holder that a key's value names; null if the value is not that of a lock. */
  public static @Nullable LockHolder ofOrNull(VersionedValue value) {
    if (value.ttlMillis() == 0) {
      return null;
    }
    Matcher parts = VALUE.matcher(new String(value.value(), UTF_8));
    if (!parts.matches()) {
      return null;
    }
    String since = parts.group("since");
    try {
      return new LockHolder(
          Long.parseLong(parts.group("pid")),
          parts.group("host"),
          since == null ? null : Instant.parse(since),
          parts.group("candidate"));
    } catch (DateTimeParseException noTime) {
      return null;
    }
  }

  /** Returns a unique value for the key of a lock that this process takes now. */
  public static byte[] newValue() {
    return newValue(null);
  }

  static byte[] newValue(@Nullable String candidate) {
    Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    LockHolder self = new LockHolder(ProcessHandle.current().pid(), Host.NAME, now, null);
    String value = self + " " + HexFormat.of().toHexDigits(RANDOM.nextLong());
    // Clients of all releases take everything before the last space for the candidate's name.
    return (candidate == null ? value : candidate + " " + value.replace(' ', ',')).getBytes(UTF_8);
  }

  /** Java's own way comes last, because it asks DNS, which may take seconds or fail. */
  private static String hostName() {
    Path linux = Path.of("/proc/sys/kernel/hostname");
    try {
      return Files.isReadable(linux)
          ? Files.readString(linux, ISO_8859_1)
          : InetAddress.getLocalHost().getHostName();
    } catch (IOException unresolved) {
      return "unknown";
    }
  }

  /** Returns words for a message, such as "process 4711 on web-3 since 2027-01-05T08:00:00Z". */
  @Override
  public String toString() {
    return "process "
        + pid
        + (host == null ? "" : " on " + host)
        + (since == null ? "" : " since " + since)
        + (candidate == null ? "" : ", as the candidate " + Printable.line(candidate));
  }
}
