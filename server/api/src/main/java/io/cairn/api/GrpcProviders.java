package io.cairn.api;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;

/**
 * Registers the parts that each gRPC channel needs. Several of gRPC's jars list theirs in files of
 * the same name, and a program that is packed into one jar often keeps only one of these files.
 *
 * <p>Internal: for Cairn's own modules only.
 */
public final class GrpcProviders {

  private GrpcProviders() {}

  /** Must be called before a channel is built. Changes nothing if gRPC has found its parts. */
  public static synchronized void complete() {
    NameResolverRegistry resolvers = NameResolverRegistry.getDefaultRegistry();
    if (resolvers.getProviderForScheme("dns") == null) {
      resolvers.register(create("DnsNameResolverProvider", NameResolverProvider.class));
    }
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") == null) {
      balancers.register(create("PickFirstLoadBalancerProvider", LoadBalancerProvider.class));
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
