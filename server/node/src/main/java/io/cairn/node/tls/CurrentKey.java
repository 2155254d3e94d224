package io.cairn.node.tls;

import java.net.Socket;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;

/**
 * Gives each handshake the newest certificate. A handshake asks for chain and key one after the
 * other, so each renewal has its own alias.
 */
final class CurrentKey extends X509ExtendedKeyManager {
  private final Supplier<Certificates> current;
  private final Map<String, Certificates> recent = new ConcurrentHashMap<>();

  CurrentKey(Supplier<Certificates> current) {
    this.current = current;
  }

  private String alias() {
    Certificates now = current.get();
    String alias = Integer.toString(now.number);
    recent.put(alias, now);
    recent.values().removeIf(old -> old.number < now.number - 1);
    return alias;
  }

  private Certificates of(String alias) {
    return Objects.requireNonNullElseGet(recent.get(alias), current);
  }

  @Override
  public X509Certificate[] getCertificateChain(String alias) {
    return of(alias).chain.toArray(X509Certificate[]::new);
  }

  @Override
  public PrivateKey getPrivateKey(String alias) {
    return of(alias).key;
  }

  @Override
  public String[] getClientAliases(String type, Principal[] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String[] getServerAliases(String type, Principal[] issuers) {
    return new String[] {alias()};
  }

  @Override
  public String chooseClientAlias(String[] types, Principal[] issuers, Socket socket) {
    return alias();
  }

  @Override
  public String chooseServerAlias(String type, Principal[] issuers, Socket socket) {
    return alias();
  }

  @Override
  public String chooseEngineClientAlias(String[] types, Principal[] issuers, SSLEngine engine) {
    return alias();
  }

  @Override
  public String chooseEngineServerAlias(String type, Principal[] issuers, SSLEngine engine) {
    return alias();
  }
}
