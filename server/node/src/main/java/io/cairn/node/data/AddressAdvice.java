package io.cairn.node.data;

import io.cairn.node.config.Address;
import io.cairn.node.config.NodeConfig;
import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Explains why a node cannot listen on an address or be reached there, and how to fix that. */
public final class AddressAdvice {

  private AddressAdvice() {}

  /**
   * Returns the advice for an address on which listening has failed.
   *
   * @param setting names the address
   * @param otherwise the advice if the host is this machine, so that the port is at fault
   */
  public static String cure(String setting, Address address, String otherwise) {
    InetAddress ip = ipOrNull(address);
    if (ip == null) {
      return "Add the name to DNS or /etc/hosts, or " + everywhere(setting, address);
    }
    return isForeign(address)
        ? ip.getHostAddress()
            + " is not an address of this machine. Correct it, or, if it leads here through NAT, "
            + everywhere(setting, address)
        : otherwise;
  }

  /** True if the host is known, but no network interface of this machine has its address. */
  public static boolean isForeign(Address address) {
    try {
      InetAddress ip = address.resolve().getAddress();
      return !ip.isAnyLocalAddress()
          && !ip.isLoopbackAddress()
          && NetworkInterface.getByInetAddress(ip) == null;
    } catch (IOException unknown) {
      return false;
    }
  }

  /**
   * Returns a warning for each host name that makes this node listen on loopback only, although its
   * cluster has other machines. Debian maps a machine's own name to 127.0.1.1.
   */
  public static List<String> warnings(NodeConfig config) {
    List<String> warnings = new ArrayList<>();
    NodeConfig.Cluster cluster = config.cluster();
    if (cluster != null) {
      maybeWarn("peer-listen", cluster.peerListen(), cluster, warnings);
      maybeWarn("listen", config.network().listen(), cluster, warnings);
    }
    return warnings;
  }

  private static void maybeWarn(
      String setting, Address address, NodeConfig.Cluster cluster, List<String> warnings) {
    InetAddress ip = address.isLoopback() ? null : ipOrNull(address); // null if it is meant so
    if (ip != null
        && ip.isLoopbackAddress()
        && cluster.members().stream().anyMatch(member -> isRemote(member.peer()))) {
      warnings.add(
          "The name "
              + address.host()
              + " resolves to the loopback address "
              + ip.getHostAddress()
              + " here, so other machines cannot reach port "
              + address.port()
              + ". Give the name this machine's network address in /etc/hosts, or "
              + everywhere(setting, address));
    }
  }

  private static boolean isRemote(Address address) {
    return ipOrNull(address) == null || isForeign(address);
  }

  private static String everywhere(String setting, Address address) {
    Address any = new Address(address.host().contains(":") ? "::" : "0.0.0.0", address.port());
    return "set "
        + setting
        + " to "
        + any
        + (setting.equals("peer-listen") ? " (only on a node of cluster.members)." : ".");
  }

  private static @Nullable InetAddress ipOrNull(Address address) {
    try {
      return address.resolve().getAddress();
    } catch (UnknownHostException unknown) {
      return null;
    }
  }
}
