package io.cairn.fuzz;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.cairn.api.Printable;
import io.cairn.cli.rows.BadRowException;
import io.cairn.cli.rows.Notation;
import io.cairn.cli.rows.ReadOptions;
import io.cairn.cli.rows.RowFormat;
import io.cairn.cli.rows.RowInput;
import io.cairn.cli.rows.RowReader;
import io.cairn.cli.shell.DurationConverter;
import io.cairn.client.internal.Endpoints;
import io.cairn.client.tls.Pem;
import io.cairn.node.config.Address;
import io.cairn.node.config.Setting.Kind;
import io.cairn.node.config.Values;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.TypeConversionException;

/** Fuzz targets for the parsers of settings, addresses, PEM files and the rows of an import. */
final class TextTargets {
  /** The property that names the folder of a certificate and its key, which no jar contains. */
  static final String TLS_FOLDER = "cairn.fuzz.tls";

  private TextTargets() {}

  static List<FuzzTarget> all() throws IOException {
    List<FuzzTarget> all = new ArrayList<>();
    all.add(units(Kind.SIZE, "64MiB"));
    all.add(units(Kind.DURATION, "500ms"));
    all.add(
        FuzzTarget.ofText("duration", new DurationConverter.TimeToLive()::convert, "3650d")
            .refusing(TypeConversionException.class));
    all.add(
        FuzzTarget.ofText("address", Address::parse, "[::1]:7400")
            .refusing(IllegalArgumentException.class));
    all.add(
        FuzzTarget.ofText("endpoints", Endpoints::parse, "a.b:1, [::1]:7400,127.0.0.1")
            .refusing(IllegalArgumentException.class));
    all.add(FuzzTarget.of("notation", TextTargets::roundTrip, "a\t\\é\u202e".getBytes(UTF_8)));
    all.add(FuzzTarget.ofText("printable", TextTargets::print, "a\n\u001b[0m"));
    byte[] certificate = tlsFile("server.pem");
    all.add(
        FuzzTarget.of("pem-certificate", Pem::certificates, certificate)
            .refusing(GeneralSecurityException.class));
    all.add(
        FuzzTarget.of("pem-key", input -> readKey(input, certificate), tlsFile("server.key"))
            .refusing(GeneralSecurityException.class));
    all.add(rows(RowFormat.TSV, "key\tvalue\na\\x00\tb\\n\n"));
    all.add(rows(RowFormat.CSV, "key,value\r\n\"a\"\"\",'=1\n", "sep=;\na;\"b\nc\"\n"));
    all.add(
        rows(
            RowFormat.JSONL,
            "{\"key\":\"a\\u00e9\",\"value\":{\"b\":[1e3]},\"ttl_millis\":5}\n",
            "{\"key_base64\":\"AA==\",\"value_base64\":\"\"}\n",
            "[\n{\"key\":\"a\",\"value\":null}]"));
    all.add(rows(RowFormat.LINES, "a\n b\r\n"));
    return all;
  }

  private static FuzzTarget units(Kind kind, String seed) {
    return FuzzTarget.ofText(
            "unit-" + kind,
            text -> {
              long value = Values.parse(kind, text);
              if (value < 0) {
                throw new AssertionError(text + " is read as " + value);
              }
            },
            seed)
        .refusing(IllegalArgumentException.class);
  }

  private static void roundTrip(byte[] input) throws BadRowException {
    for (Notation notation : Notation.values()) {
      if (!Arrays.equals(notation.read(notation.write(input)), input)) {
        throw new AssertionError(notation + " changes the bytes");
      }
    }
  }

  private static void print(String text) {
    if (Printable.line(text).codePoints().anyMatch(Printable::isControl)) {
      throw new AssertionError("a control character is printed");
    }
  }

  private static void readKey(byte[] input, byte[] certificate) throws GeneralSecurityException {
    X509Certificate owner = Pem.certificates(certificate).getFirst();
    Pem.key(input, owner, "server.pem");
  }

  private static FuzzTarget rows(RowFormat format, String... files) {
    List<byte[]> seeds = new ArrayList<>();
    for (String file : files) {
      seeds.add(file.getBytes(UTF_8));
      seeds.add(file.getBytes(UTF_16));
    }
    return new FuzzTarget(
        "rows-" + format, input -> readRows(format, input), seeds, List.of(IOException.class));
  }

  private static void readRows(RowFormat format, byte[] file) throws IOException {
    RowReader rows =
        new ReadOptions(format, Notation.PLAIN, true, null, null, null, List.of(), 1_000, null)
            .open(RowInput.open(new ByteArrayInputStream(file), null), _ -> {});
    for (int number = 0; number <= file.length; number++) {
      try {
        if (rows.nextOrNull() == null) {
          return;
        }
      } catch (BadRowException skipped) {
        // The reader continues after the row.
      }
    }
    throw new AssertionError("the file has more rows than bytes");
  }

  private static byte[] tlsFile(String name) throws IOException {
    return Files.readAllBytes(Path.of(System.getProperty(TLS_FOLDER), name));
  }
}
