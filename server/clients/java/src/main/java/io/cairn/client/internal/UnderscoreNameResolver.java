package io.cairn.client.internal;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Looks up host names with an underscore, as Docker Compose gives them. The system knows such
 * names, but gRPC's own resolver refuses them because they are not valid in a URI.
 */
final class UnderscoreNameResolver extends NameResolverProvider {

  private static final String SCHEME = "cairn-host";

  static {
    NameResolverRegistry.getDefaultRegistry().register(new UnderscoreNameResolver());
  }

  private UnderscoreNameResolver() {}

  /** Returns the target of a channel that this class resolves. */
  static String target(String host, int port) {
    return SCHEME + ":///" + host + "/" + port;
  }

  @Override
  public String getDefaultScheme() {
    return SCHEME;
  }

  @Override
  protected boolean isAvailable() {
    return true;
  }

  /** The lowest, so that it never becomes the default of the program's own channels. */
  @Override
  protected int priority() {
    return 0;
  }

  @Override
  public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
    if (!SCHEME.equals(target.getScheme())) {
      return null;
    }
    String[] path = target.getPath().split("/", -1);
    return new Lookup(path[1], Integer.parseInt(path[2]), args);
  }

  private static final class Lookup extends NameResolver {
    private final String host;
    private final int port;
    private final Args args;
    private @Nullable Listener2 listener;

    Lookup(String host, int port, Args args) {
      this.host = host;
      this.port = port;
      this.args = args;
    }

    @Override
    public String getServiceAuthority() {
      return host;
    }

    @Override
    public void start(Listener2 started) {
      listener = started;
      refresh();
    }

    @Override
    public void refresh() {
      Listener2 told = Objects.requireNonNull(listener);
      Objects.requireNonNull(args.getOffloadExecutor()).execute(() -> lookUp(told));
    }

    private void lookUp(Listener told) {
      try {
        List<EquivalentAddressGroup> found = new ArrayList<>();
        for (InetAddress address : InetAddress.getAllByName(host)) {
          found.add(new EquivalentAddressGroup(new InetSocketAddress(address, port)));
        }
        // The other ways to report are either missing in old gRPC or deprecated in new.
        args.getSynchronizationContext().execute(() -> told.onAddresses(found, Attributes.EMPTY));
      } catch (UnknownHostException unknown) {
        told.onError(Status.UNAVAILABLE.withCause(unknown));
      }
    }

    @Override
    public void shutdown() {}
  }
}
