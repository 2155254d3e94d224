package io.cairn.node.access;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.cairn.api.Tokens;
import io.cairn.node.config.ConfigException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AccessFileTest {
  private static final String HASH = Tokens.hash("secret");
  private static final String FILE =
      """
      roles:
        orders: {read: [prices/, 010, no, !!binary /w==], write: orders/}
      users:
        billing:
          roles: [orders, monitor]
          tokens: [%s]
        alice: {roles: admin, certificate: "Alice Smith"}
      """
          .formatted(HASH);

  private static Users parse(byte[] file) {
    return AccessFile.parse(Path.of("access.yaml"), file, true);
  }

  @Test
  void rightsAddUpAndPrefixesStayText() {
    String windows = "\ufeff" + FILE.replace("\n", "\r\n");
    for (byte[] file :
        List.of(FILE.getBytes(UTF_8), windows.getBytes(UTF_8), FILE.getBytes(UTF_16))) {
      Users users = parse(file);
      User billing = Objects.requireNonNull(users.byToken().get(HASH));
      assertThat(List.of("prices/1", "orders/1", "010", "no", "8", "false", "orders"))
          .filteredOn(key -> billing.read().has(ByteString.copyFromUtf8(key)))
          .containsExactly("prices/1", "orders/1", "010", "no");
      assertThat(billing.read().has(ByteString.fromHex("ff01"))).isTrue();
      assertThat(billing.write().has(ByteString.copyFromUtf8("prices/1"))).isFalse();
      assertThat(billing.privileges()).containsExactly(Privilege.USE, Privilege.MONITOR);
      assertThat(users.byCertificate()).containsOnlyKeys("Alice Smith");
      assertThat(users.anonymous().privileges()).isEmpty();
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          write: orders/    | write: [~]                 | line 2: expected text
          write: orders/    | write: [!!str ]            | line 2: expected text
          write: orders/    | write: [!secret/ ]         | line 2: expected text
          write: orders/    | write: orders/*            | line 2: a prefix needs no *
          write: orders/    | write: [orders/ locks/]    | line 2: write a list as [a, b]
          write: orders/    | write: “orders/”           | line 2: write a list as [a, b]
          write: orders/    | wrote: orders/             | line 2: only these names
          write: orders/    | read: orders/              | line 2: read stands here twice
          orders: {         | admin: {                   | line 2: the role admin is built in
          [orders, monitor] | [order]                    | line 5: billing has a role that is neither
          tokens: [         | tokens: [cairn_plain,      | line 6: give a token's hash
          tokens: [         | tokens: cairn_plain: [     | line 6: not valid YAML
          alice:            | billing:                   | line 7: billing stands here twice
          alice:            | anonymous:                 | line 7: anonymous stands for callers
          Alice Smith       | CN=alice                   | line 7: give the certificate's common name
          certificate: "A   | tokens: HASH, certificate: "A | line 7: billing and alice have the same
          """)
  void aMistakeIsNamedWithItsLineAndQuotesNoToken(String good, String bad, String message) {
    byte[] file = FILE.replace(good, bad.replace("HASH", HASH)).getBytes(UTF_8);
    assertThatThrownBy(() -> parse(file))
        .isInstanceOf(ConfigException.class)
        .hasMessageContaining("access.yaml, " + message)
        .hasMessageNotContaining("cairn_plain");
  }

  @Test
  void noFirstPartOfAFileWidensARight() {
    String whole =
        """
        # 🔑
        users:
          ann:
            certificate: ann
            roles:
              - admin-of-shop
        roles:
          admin-of-shop:
            read: |-
              shop/prices/
            write:
              - !!binary c2hvcC9sb2Nrcy8=
              - shop/orders/
        """;
    for (String file : List.of(whole, "\ufeff" + whole.replace("\n", "\r\n"))) {
      Users former = parse(file.getBytes(UTF_8));
      for (int end = 0; end < file.length(); end++) {
        Users taken;
        try {
          taken = parse(file.substring(0, end).getBytes(UTF_8));
        } catch (ConfigException refused) {
          continue;
        }
        assertThat(taken.byCertificate().keySet()).isSubsetOf("ann");
        assertThat(taken.byCertificate().values())
            .flatMap(user -> user.read().ranges())
            .isSubsetOf(Objects.requireNonNull(former.byCertificate().get("ann")).read().ranges());
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a/",
        "|\n   a/\n   b/\n",
        "|\n   a/\n",
        ">-\n   a/\n   b/\n",
        "-a/\n",
        "a/\u200b\n"
      })
  void aDoubtfulPrefixIsRefused(String read) {
    String head = "users: {ann: {roles: r, certificate: ann}}\nroles:\n r:\n  read: ";

    assertThat(parse((head + "'-a/ b/'").getBytes(UTF_8)).names()).containsExactly("ann");
    assertThatThrownBy(() -> parse((head + read).getBytes(UTF_8)))
        .hasMessageContaining("access.yaml, line 4");
  }

  @Test
  void anAnonymousAdministratorIsReported() {
    assertThat(parse(FILE.getBytes(UTF_8)).advice()).isEmpty();
    assertThat(parse((FILE + "  anonymous: {roles: admin}\n").getBytes(UTF_8)).advice())
        .singleElement()
        .asString()
        .contains("anonymous");
  }

  @Test
  void aFileThatWouldFillTheHeapIsRefusedWithTheLimit() {
    String prefixes = "roles:\n  big: {read: &all [" + repeat(1_000, "p%s/, ") + "]}\n";
    Map.of(
            "users: [" + "a,".repeat(300_000) + "]",
            "200000 values",
            "roles:\n  big: {read: &all ["
                + "p, ".repeat(9_000)
                + "]}\n"
                + repeat(40, "  r%s: {read: *all}\n"),
            "200000 values",
            prefixes
                + repeat(300, "  r%s: {}\n")
                + "users:\n"
                + repeat(300, "  u%1$s: {roles: [big, r%1$s]}\n"),
            "limit of 200000 prefixes")
        .forEach((file, limit) ->
            assertThatThrownBy(() -> parse(file.getBytes(UTF_8))).hasMessageContaining(limit));

    String shared =
        prefixes + "users:\n" + repeat(2_000, "  u%1$s: {roles: big, certificate: u%1$s}\n");
    assertThat(parse(shared.getBytes(UTF_8)).names()).hasSize(2_000);
  }

  private static String repeat(int times, String format) {
    return IntStream.range(0, times).mapToObj(format::formatted).collect(Collectors.joining());
  }

  @Test
  void aFileThatAdmitsNobodyIsAMistake() {
    assertThatThrownBy(() -> parse(new byte[0])).hasMessageContaining("is empty");
    assertThatThrownBy(() -> parse("users:\n".getBytes(UTF_8))).hasMessageContaining("no users");
    assertThatThrownBy(() -> AccessFile.parse(Path.of("a"), FILE.getBytes(UTF_8), false))
        .hasMessageContaining("needs the setting tls.client-ca");
  }
}
