package io.cairn.node.access;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.cairn.api.Tokens;
import io.cairn.node.config.ConfigException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Parses the access file. It rejects anything ambiguous, because a guess could grant a permission.
 * Its messages quote no value, which might be a token in the wrong place.
 */
final class AccessFile {
  private static final Pattern HASH = Pattern.compile(Tokens.HASH + "[0-9a-f]{64}");

  /**
   * Matches a value that was meant as a list, but that YAML reads as one string: a block of lines,
   * or an item with no space after its dash.
   */
  private static final Pattern LIKE_A_LIST = Pattern.compile("[,;\\s]|^[\\p{Pd}\u2022]");

  private static final Pattern INVISIBLE = Pattern.compile("\\R|^[\\p{Cf}\\p{Z}]|[\\p{Cf}\\p{Z}]$");

  /**
   * Limits the total number of prefixes over all combinations of roles that users have. A long
   * prefix counts once more for every 64 bytes.
   */
  private static final int MAX_GRANTED_PREFIXES = 200_000;

  private final YamlText yaml;
  private final boolean hasClientAuthority;
  private final Map<String, Role> roles = new HashMap<>(Role.BUILT_IN);
  private final Map<String, User> byToken = new HashMap<>();
  private final Map<String, User> byCertificate = new HashMap<>();

  /** The permissions of each combination of roles, which all users with that combination share. */
  private final Map<Set<String>, User> byRoles = new HashMap<>();

  private long grantedPrefixes;
  private User anonymous = User.of(User.ANONYMOUS, List.of());

  private AccessFile(YamlText yaml, boolean hasClientAuthority) {
    this.yaml = yaml;
    this.hasClientAuthority = hasClientAuthority;
  }

  /**
   * @param hasClientAuthority true if the node has {@code tls.client-ca}
   * @throws ConfigException with the first problem
   */
  static Users parse(Path path, byte[] contents, boolean hasClientAuthority) {
    YamlText yaml = new YamlText(path, contents);
    AccessFile file = new AccessFile(yaml, hasClientAuthority);
    Map<String, Node> parts = yaml.fields(yaml.root(), "roles", "users");
    yaml.entries(parts.get("roles")).forEach(file::addRole);
    Map<String, Node> users = yaml.entries(parts.get("users"));
    if (users.isEmpty()) {
      throw yaml.problem(yaml.root(), "the file has no users, so nobody could call");
    }
    users.forEach(file::addUser);
    String digest = Hashing.sha256().hashBytes(contents).toString().substring(0, 12);
    return new Users(file.byToken, file.byCertificate, file.anonymous, digest);
  }

  private void addRole(String name, Node node) {
    Map<String, Node> fields = yaml.fields(node, "read", "write");
    Role role = new Role(prefixes(fields.get("read")), prefixes(fields.get("write")), Set.of());
    if (roles.put(name, role) != null) {
      throw yaml.problem(node, "the role " + name + " is built in; choose another name");
    }
  }

  private List<ByteString> prefixes(@Nullable Node list) {
    List<ByteString> prefixes = new ArrayList<>();
    for (ScalarNode item : items(list)) {
      if (isBareWith(LIKE_A_LIST, item)) {
        throw yaml.problem(
            item,
            "YAML reads this as one prefix, with its dashes, spaces and line breaks; write a list as [a, b], or one prefix in quotes");
      }
      prefixes.add(prefix(item));
    }
    return prefixes;
  }

  private ByteString prefix(ScalarNode node) {
    if (node.getTag().equals(Tag.BINARY)) {
      try {
        byte[] prefix = Base64.getDecoder().decode(node.getValue().strip());
        if (prefix.length > 0) {
          return ByteString.copyFrom(prefix);
        }
      } catch (IllegalArgumentException malformed) {
        // refused below
      }
      throw yaml.problem(node, "a !!binary prefix must be Base64");
    }
    if (node.getValue().endsWith("*")) {
      throw yaml.problem(node, "a prefix needs no * at its end; \"\" stands for every key");
    }
    return ByteString.copyFromUtf8(node.getValue());
  }

  private void addUser(String name, Node node) {
    Map<String, Node> fields = yaml.fields(node, "roles", "tokens", "certificate");
    Set<String> own = new HashSet<>();
    for (ScalarNode named : items(fields.get("roles"))) {
      if (!roles.containsKey(named.getValue())) {
        throw yaml.problem(named, name + " has a role that is neither under roles nor built in");
      }
      own.add(named.getValue());
    }
    User rights = byRoles.computeIfAbsent(own, _ -> combine(own, node));
    User user = new User(name, rights.read(), rights.write(), rights.privileges());
    List<ScalarNode> tokens = yaml.list(fields.get("tokens"));
    List<ScalarNode> certificates = items(fields.get("certificate"));
    if (user.isAnonymous()) {
      if (!tokens.isEmpty() || !certificates.isEmpty()) {
        throw yaml.problem(node, "anonymous stands for callers without a token or certificate");
      }
      anonymous = user;
    }
    for (ScalarNode token : tokens) {
      String hash = token.getValue().toLowerCase(Locale.ROOT);
      if (!HASH.matcher(hash).matches()) {
        throw yaml.problem(
            token, "give a token's hash, not the token: sha256: and 64 hex digits, with no space");
      }
      add(byToken, hash, user, token);
    }
    for (ScalarNode certificate : certificates) {
      if (!hasClientAuthority) {
        throw yaml.problem(
            certificate, "a user with a certificate needs the setting tls.client-ca");
      }
      if (certificate.getValue().matches("/?CN ?=.*")) {
        throw yaml.problem(certificate, "give the certificate's common name without CN=");
      }
      add(byCertificate, certificate.getValue(), user, certificate);
    }
  }

  private User combine(Set<String> names, Node node) {
    List<Role> own = names.stream().map(name -> Objects.requireNonNull(roles.get(name))).toList();
    grantedPrefixes +=
        own.stream()
            .flatMap(role -> Stream.concat(role.read().stream(), role.write().stream()))
            .mapToLong(prefix -> 1 + prefix.size() / 64)
            .sum();
    if (grantedPrefixes > MAX_GRANTED_PREFIXES) {
      throw yaml.problem(
          node,
          "the users' different combinations of roles have more than the limit of "
              + MAX_GRANTED_PREFIXES
              + " prefixes");
    }
    return User.of("", own);
  }

  /**
   * Returns a list of prefixes or names. A truncated item is dangerous, because it can grant more
   * than the whole.
   */
  private List<ScalarNode> items(@Nullable Node list) {
    List<ScalarNode> items = yaml.list(list);
    for (ScalarNode item : items) {
      if (yaml.mayBeCutShort(item)) {
        throw yaml.problem(
            item,
            "the file may be cut short in this value; if it is whole, end it with a line break");
      } else if (isBareWith(INVISIBLE, item)) {
        throw yaml.problem(
            item, "the text has a line break or an invisible character; write a list as [a, b]");
      }
    }
    return items;
  }

  private static boolean isBareWith(Pattern pattern, ScalarNode item) {
    return !YamlText.isQuoted(item)
        && !item.getTag().equals(Tag.BINARY)
        && pattern.matcher(item.getValue()).find();
  }

  private void add(Map<String, User> users, String credential, User user, Node node) {
    User other = users.put(credential, user);
    if (other != null && !other.equals(user)) {
      throw yaml.problem(
          node, other.name() + " and " + user.name() + " have the same token or certificate");
    }
  }
}
