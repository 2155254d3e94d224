package io.cairn.fuzz;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * A parser under test. It must return or refuse, for any input, in bounded time and memory.
 *
 * @param seeds the inputs that the fuzzer mutates
 * @param refusals the exceptions that the parser's callers handle
 */
public record FuzzTarget(
    String name, Parser parser, List<byte[]> seeds, List<Class<? extends Exception>> refusals) {
  /** The system property that names a folder for the inputs of parsers that read files. */
  static final String SCRATCH = "cairn.fuzz.scratch";

  /** Parses an input. Fixes its checksums first, because a fuzzer cannot guess them. */
  public interface Parser {
    void parse(byte[] input) throws Exception;
  }

  /** Parses an input that is text. */
  public interface TextParser {
    void parse(String input) throws Exception;
  }

  public static FuzzTarget of(String name, Parser parser, byte[]... seeds) {
    return new FuzzTarget(name, parser, List.of(seeds), List.of());
  }

  public static FuzzTarget ofText(String name, TextParser parser, String... seeds) {
    return of(
        name,
        input -> parser.parse(new String(input, UTF_8)),
        Stream.of(seeds).map(seed -> seed.getBytes(UTF_8)).toArray(byte[][]::new));
  }

  public FuzzTarget refusing(Class<? extends Exception> refusal) {
    return new FuzzTarget(
        name, parser, seeds, Stream.concat(refusals.stream(), Stream.of(refusal)).toList());
  }

  /** Returns a file with this content. The next call replaces it. */
  public static Path file(byte[] content) {
    try {
      return Files.write(Path.of(System.getProperty(SCRATCH), "000001.sst"), content);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  void run(byte[] input) throws Exception {
    try {
      parser.parse(input);
    } catch (Exception thrown) {
      if (refusals.stream().noneMatch(refusal -> refusal.isInstance(thrown))) {
        throw thrown;
      }
    }
  }
}
