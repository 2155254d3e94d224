package io.cairn.reliability.bed;

import io.grpc.ChannelCredentials;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;

/** An authority for the hosts of a run, and their certificates. Needs openssl. */
final class Certificates {
  static final Path AUTHORITY = Hosts.MEMORY.resolve("ca.pem");

  private Certificates() {}

  /** Creates the authority, and returns credentials that trust it. */
  static ChannelCredentials newAuthority() throws IOException {
    openssl("ca");
    return TlsChannelCredentials.newBuilder().trustManager(AUTHORITY.toFile()).build();
  }

  /** Creates a host's certificate, and returns the variables that name its files. */
  static Map<String, String> newCertificate(int host) {
    String name = Hosts.name(host);
    openssl(
        name,
        "-CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE",
        "-addext extendedKeyUsage=serverAuth,clientAuth",
        "-addext subjectAltName=DNS:" + name + ",IP:" + Hosts.managementAddress(host));
    Path files = Hosts.MEMORY.resolve(name);
    return Map.of("CAIRN_TLS_CERTIFICATE", files + ".pem", "CAIRN_TLS_KEY", files + ".key");
  }

  private static void openssl(String name, String... options) {
    Hosts.run(
        Hosts.CLIENT,
        "cd " + Hosts.MEMORY,
        "name=" + name,
        "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365"
            + " -subj /CN=$name -keyout $name.key -out $name.pem "
            + String.join(" ", options));
  }
}
