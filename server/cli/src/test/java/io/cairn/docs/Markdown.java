package io.cairn.docs;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Markdown file of the repository. */
final class Markdown {
  private static final Pattern BLOCK =
      Pattern.compile("^```(\\w*)\\n(.*?)^```$", Pattern.MULTILINE | Pattern.DOTALL);
  private static final Pattern HEADING = Pattern.compile("^#", Pattern.MULTILINE);
  private static final Pattern LINK = Pattern.compile("\\[[^\\]]*]\\(([^)\\s]+)\\)");
  private static final Pattern CODE = Pattern.compile("`([^`]+)`");

  private final Path path;
  private final String text;

  private Markdown(Path path) throws IOException {
    this(path, Files.readString(path));
  }

  private Markdown(Path path, String text) {
    this.path = path;
    this.text = text;
  }

  Path path() {
    return path;
  }

  String text() {
    return text;
  }

  static Markdown read(String file) throws IOException {
    return new Markdown(Repository.ROOT.resolve(file));
  }

  /** Returns the text from the heading that a link names up to the next heading of any level. */
  static Markdown at(String link) throws IOException {
    int hash = link.indexOf('#');
    Markdown page = read(link.substring(0, hash));
    String prose = BLOCK.matcher(page.text).replaceAll(code -> " ".repeat(code.group().length()));
    List<Integer> starts = HEADING.matcher(prose).results().map(MatchResult::start).toList();
    int index = anchors(page.text).indexOf(link.substring(hash + 1));
    int end = index + 1 < starts.size() ? starts.get(index + 1) : page.text.length();
    return new Markdown(page.path, page.text.substring(starts.get(index), end));
  }

  /** The README, the changelog and all of docs. */
  static List<Markdown> all() throws IOException {
    List<Markdown> all = new ArrayList<>(List.of(read("README.md"), read("CHANGELOG.md")));
    try (Stream<Path> docs = Files.walk(Repository.ROOT.resolve("docs"))) {
      for (Path doc : docs.filter(path -> path.toString().endsWith(".md")).sorted().toList()) {
        all.add(new Markdown(doc));
      }
    }
    return all;
  }

  /** Returns the inline code, without that which names the classes of other stores. */
  List<String> inlineCode() {
    String prose = BLOCK.matcher(text).replaceAll("");
    if (path.endsWith("coming-from.md")) {
      prose = prose.replaceAll("(?m)^\\|[^|]*", "");
    }
    return CODE.matcher(prose)
        .results()
        .map(code -> code.group(1).replaceAll("\\s+", " "))
        .toList();
  }

  /** The fenced blocks of a language, in order. */
  List<String> blocks(String language) {
    List<String> blocks = new ArrayList<>();
    Matcher matcher = BLOCK.matcher(text);
    while (matcher.find()) {
      if (matcher.group(1).equals(language)) {
        blocks.add(matcher.group(2));
      }
    }
    return blocks;
  }

  /** The text below a heading of the second level, up to the next one. */
  Markdown section(String heading) {
    int start = text.indexOf("\n## " + heading + "\n");
    if (start < 0) {
      throw new IllegalArgumentException(path + " has no heading \"" + heading + "\"");
    }
    int end = text.indexOf("\n## ", start + 1);
    return new Markdown(path, text.substring(start, end < 0 ? text.length() : end));
  }

  /** Returns the links to repository files or headings that do not exist. */
  List<String> brokenLinks() {
    return links()
        .filter(target -> !resolves(target))
        .map(target -> Repository.ROOT.relativize(path) + ": " + target)
        .toList();
  }

  List<Path> linkedFiles() {
    return links()
        .map(link -> path.resolveSibling(link.replaceFirst("#.*", "")).normalize())
        .toList();
  }

  private Stream<String> links() {
    return LINK.matcher(BLOCK.matcher(text).replaceAll(""))
        .results()
        .map(link -> link.group(1))
        .filter(target -> !target.matches("[a-z]+:.*"));
  }

  /** True if a link on this page would lead to a file, and to its heading if it names one. */
  boolean resolves(String target) {
    int hash = target.indexOf('#');
    String file = hash < 0 ? target : target.substring(0, hash);
    Path linked = file.isEmpty() ? path : path.resolveSibling(file);
    if (!Files.exists(linked)) {
      return false;
    }
    try {
      return hash < 0 || anchors(Files.readString(linked)).contains(target.substring(hash + 1));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static List<String> anchors(String markdown) {
    return BLOCK
        .matcher(markdown)
        .replaceAll("")
        .lines()
        .filter(line -> line.startsWith("#"))
        .map(line -> line.replaceFirst("^#+ ", "").toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\w\\- ]", "").replace(' ', '-'))
        .toList();
  }
}
