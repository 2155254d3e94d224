import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.LocalDateTime;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;

/**
 * Packs the Python client as a wheel, and the Node.js client as an npm tarball. Both are plain
 * archives of committed files, so Cairn's build needs neither Python nor Node.js.
 *
 * <pre>java server/clients/tools/Packages.java server/clients OUTPUT_FOLDER</pre>
 */
final class Packages {
  private static final int TAR_BLOCK_BYTES = 512;

  public static void main(String[] arguments) throws Exception {
    Path clients = Path.of(arguments[0]);
    Path output = Files.createDirectories(Path.of(arguments[1]));
    writeWheel(clients.resolve("python"), output);
    writeTarball(clients.resolve("node"), output);
  }

  private static void writeWheel(Path project, Path output)
      throws IOException, NoSuchAlgorithmException {
    String toml = Files.readString(project.resolve("pyproject.toml"));
    String name = "cairn_client-" + strings(toml, "version").get(0);
    String info = name + ".dist-info/";
    Map<String, byte[]> files = read(project.resolve("src"), "cairn_client/.*\\.(py|pyi|typed)");
    files.put(info + "licenses/LICENSE", Files.readAllBytes(project.resolve("LICENSE")));
    String readme = Files.readString(project.resolve("README.md"));
    files.put(info + "METADATA", (metadata(toml) + "\n" + readme).getBytes(UTF_8));
    String wheel =
        "Wheel-Version: 1.0\nGenerator: cairn\nRoot-Is-Purelib: true\nTag: py3-none-any\n";
    files.put(info + "WHEEL", wheel.getBytes(UTF_8));

    StringBuilder record = new StringBuilder();
    for (Map.Entry<String, byte[]> file : files.entrySet()) {
      byte[] digest = MessageDigest.getInstance("SHA-256").digest(file.getValue());
      String hash = Base64.getUrlEncoder().withoutPadding().encodeToString(digest);
      record.append(file.getKey() + ",sha256=" + hash + "," + file.getValue().length + "\n");
    }
    files.put(info + "RECORD", (record + info + "RECORD,,\n").getBytes(UTF_8));

    Path path = output.resolve(name + "-py3-none-any.whl");
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(path))) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        ZipEntry entry = new ZipEntry(file.getKey());
        entry.setTimeLocal(LocalDateTime.of(2000, 1, 1, 0, 0)); // lock files record a checksum
        zip.putNextEntry(entry);
        zip.write(file.getValue());
      }
    }
  }

  private static String metadata(String toml) {
    StringBuilder text = new StringBuilder("Metadata-Version: 2.1\n");
    for (String[] field :
        new String[][] {
          {"Name", "name"},
          {"Version", "version"},
          {"Summary", "description"},
          {"Requires-Python", "requires-python"},
          {"Requires-Dist", "dependencies"},
          {"Classifier", "classifiers"}
        }) {
      strings(toml, field[1]).forEach(value -> text.append(field[0] + ": " + value + "\n"));
    }
    return text + "Description-Content-Type: text/markdown\n";
  }

  /** Returns the value of a TOML key, which must be a string or an array of strings on one line. */
  private static List<String> strings(String toml, String key) {
    String value = find("(?m)^" + key + " = (\".*\"|\\[\".*\"\\])$", toml);
    return Pattern.compile("\"(.*?)\"").matcher(value).results().map(it -> it.group(1)).toList();
  }

  private static void writeTarball(Path project, Path output) throws IOException {
    Map<String, byte[]> files = read(project, "package\\.json|README\\.md|LICENSE|dist/.*");
    String version = find("\"version\": \"(.*?)\"", new String(files.get("package.json"), UTF_8));
    Path path = output.resolve("cairn-client-" + version + ".tgz");
    try (OutputStream tar = new GZIPOutputStream(Files.newOutputStream(path))) {
      for (Map.Entry<String, byte[]> file : files.entrySet()) {
        int bytes = file.getValue().length;
        tar.write(tarHeader("package/" + file.getKey(), bytes));
        tar.write(file.getValue());
        tar.write(new byte[Math.floorMod(-bytes, TAR_BLOCK_BYTES)]);
      }
      tar.write(new byte[2 * TAR_BLOCK_BYTES]);
    }
  }

  /** Returns the ustar header of a regular file. Its numbers are octal. */
  private static byte[] tarHeader(String name, int bytes) {
    byte[] header = new byte[TAR_BLOCK_BYTES];
    put(header, 0, name);
    put(header, 100, "%07o\0%07o\0%07o\0".formatted(0644, 0, 0)); // mode, owner and group
    put(header, 124, "%011o\0%011o\0".formatted(bytes, 946_684_800)); // size, and a fixed time
    put(header, 148, " ".repeat(8) + "0"); // the checksum counts as spaces; then the file's type
    put(header, 257, "ustar\0" + "00");
    int checksum = 0;
    for (byte each : header) {
      checksum += Byte.toUnsignedInt(each);
    }
    put(header, 148, "%06o\0".formatted(checksum));
    return header;
  }

  private static void put(byte[] header, int offset, String text) {
    byte[] bytes = text.getBytes(UTF_8);
    System.arraycopy(bytes, 0, header, offset, bytes.length);
  }

  /** Returns the files whose relative paths match. */
  private static Map<String, byte[]> read(Path folder, String regex) throws IOException {
    Map<String, byte[]> files = new TreeMap<>();
    try (Stream<Path> paths = Files.walk(folder)) {
      for (Path path : paths.filter(Files::isRegularFile).toList()) {
        String name = folder.relativize(path).toString().replace('\\', '/');
        if (name.matches(regex)) {
          files.put(name, Files.readAllBytes(path));
        }
      }
    }
    return files;
  }

  private static String find(String regex, String text) {
    Matcher matcher = Pattern.compile(regex).matcher(text);
    if (!matcher.find()) {
      throw new IllegalArgumentException("Nothing in the package's description matches " + regex);
    }
    return matcher.group(1);
  }
}
