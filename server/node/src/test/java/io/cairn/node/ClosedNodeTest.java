package io.cairn.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.cairn.api.Tokens;
import io.cairn.node.access.RawCall;
import io.cairn.node.data.NodeStartException;
import io.cairn.node.tls.TestCertificate;
import io.cairn.node.tls.TlsFiles;
import io.cairn.v1.GetRequest;
import io.cairn.v1.KvGrpc;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator's slips at a node that keeps strangers out. */
@Timeout(120)
class ClosedNodeTest {
  @TempDir Path folder;
  private final Map<String, String> settings = new HashMap<>();
  private final List<ManagedChannel> channels = new ArrayList<>();

  @AfterEach
  void closeChannels() {
    channels.forEach(ManagedChannel::shutdownNow);
  }

  @Test
  void aNodeThatHadUsersStaysClosedUntilItIsToldToBeOpen() throws IOException {
    set("access.file", "users: {ops: {roles: admin, tokens: '" + Tokens.hash("ops") + "'}}");
    start().close();
    start().close();

    settings.clear();
    assertStartIsRefused("access.file", "insecure: true");
    CairnMember.startAlone(folder.resolve("data")).close(); // has no port
    assertStartIsRefused("access.file", "insecure: true");

    settings.put("insecure", "true");
    start().close();
    settings.clear();
    start().close();
  }

  @Test
  void aNodeThatRequiredCertificatesDoesNotForgetIt() throws Exception {
    TestCertificate root = TestCertificate.authority("root");
    useTls(root.sign("node"));
    set("tls.client-ca", TestCertificate.authority("people").pem());
    start().close();

    settings.remove("tls.client-ca");
    assertStartIsRefused("tls.client-ca", "insecure: true");
    set("access.file", "users: {anonymous: {roles: backup}}");
    assertStartIsRefused("tls.client-ca", "tls.client-certificate-optional: true");

    settings.put("tls.client-certificate-optional", "true");
    start().close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aClientWhoseAuthorityIsRemovedLosesItsConnectionAndGetsNoOther(boolean hasUsers)
      throws Exception {
    TestCertificate root = TestCertificate.authority("root");
    TestCertificate old = root.signAuthority("old-clients");
    TestCertificate next = TestCertificate.authority("new-clients");
    TestCertificate shop = old.sign("shop").with(old);
    useTls(root.sign("node"));
    set("tls.peer-ca", root.pem());
    set("tls.client-ca", old.pem() + next.pem());
    String users = "users:\n  ops: {roles: [admin], certificate: ops}\n";
    if (hasUsers) {
      set("access.file", users + "  shop: {roles: [backup], certificate: shop}\n");
    }
    try (CairnNode node = start()) {
      ManagedChannel open = channel(node, root, shop);
      ManagedChannel ops = channel(node, root, next.sign("ops"));
      assertThat(List.of(get(open), get(ops))).containsOnly(Code.OK);

      set("tls.client-ca", next.pem());
      TlsFiles tls = TestNodes.tls(node);
      tls.maybeReload();
      tls.maybeReload();
      await().until(() -> get(open) == Code.UNAVAILABLE);
      if (hasUsers) {
        String before = TestNodes.securityStatus(node).getAccessDigest();
        set("access.file", users);
        await().until(() -> !TestNodes.securityStatus(node).getAccessDigest().equals(before));
      }

      assertThat(get(channel(node, root, shop))).isEqualTo(Code.UNAVAILABLE);
      assertThat(get(ops)).isEqualTo(Code.OK);
    }
  }

  private CairnNode start() {
    return TestNodes.start(folder.resolve("data"), settings);
  }

  private void assertStartIsRefused(String... words) {
    assertThatThrownBy(() -> start().close())
        .isInstanceOf(NodeStartException.class)
        .hasMessageContainingAll(words);
  }

  private void useTls(TestCertificate own) throws IOException {
    set("tls.certificate", own.pem());
    set("tls.key", own.keyPem());
  }

  private void set(String setting, String contents) throws IOException {
    settings.put(setting, Files.writeString(folder.resolve(setting), contents).toString());
  }

  private ManagedChannel channel(CairnNode node, TestCertificate trusted, TestCertificate shown)
      throws IOException {
    ManagedChannel channel =
        Grpc.newChannelBuilder(
                TestNodes.address(node), TestCertificate.client(trusted.pem(), shown))
            .build();
    channels.add(channel);
    return channel;
  }

  private static Code get(ManagedChannel channel) throws Exception {
    GetRequest get = GetRequest.newBuilder().setKey(TestNodes.bytes("passwords/ann")).build();
    return RawCall.code(channel, KvGrpc.getGetMethod(), get);
  }
}
