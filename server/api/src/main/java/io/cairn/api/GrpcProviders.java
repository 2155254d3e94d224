package io.cairn.api;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;

/**
 * Prepares the parts that each gRPC channel needs.
 *
 * <p>Internal: for Cairn's own modules only.
 */
public final class GrpcProviders {

  private static final String NETTY = "io.grpc.netty.shaded.io.netty.";

  private GrpcProviders() {}

  /**
   * Must be called before a channel or a TLS context is built.
   *
   * <p>Several of gRPC's jars list their parts in files of the same name, and a program that is
   * packed into one jar often keeps only one of these files. Parts that gRPC has not found are
   * therefore registered here.
   */
  public static synchronized void complete() {
    if (!mayLoadNativeCode()) {
      System.getProperties().putIfAbsent(NETTY + "transport.noNative", "true");
      System.getProperties().putIfAbsent(NETTY + "handler.ssl.noOpenSsl", "true");
    }
    NameResolverRegistry resolvers = NameResolverRegistry.getDefaultRegistry();
    if (resolvers.getProviderForScheme("dns") == null) {
      resolvers.register(create("DnsNameResolverProvider", NameResolverProvider.class));
    }
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") == null) {
      balancers.register(create("PickFirstLoadBalancerProvider", LoadBalancerProvider.class));
    }
  }

  /**
   * False if the JVM would warn of Netty's epoll and BoringSSL. The JDK's sockets and TLS then
   * serve instead. gRPC loads these libraries whether or not a channel uses them, unless a system
   * property forbids it.
   */
  private static boolean mayLoadNativeCode() {
    try {
      return Class.forName(NETTY + "util.Version", false, GrpcProviders.class.getClassLoader())
          .getModule()
          .isNativeAccessEnabled();
    } catch (ClassNotFoundException withoutNetty) {
      return true;
    }
  }

  /** By name, as gRPC does it: the classes are not part of its API. */
  private static <T> T create(String name, Class<T> type) {
    try {
      return Class.forName(type.getPackageName() + ".internal." + name, true, type.getClassLoader())
          .asSubclass(type)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException missing) {
      throw new IllegalStateException("The program lacks classes of grpc-core.", missing);
    }
  }
}
