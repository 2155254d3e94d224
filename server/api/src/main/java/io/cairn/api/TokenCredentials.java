package io.cairn.api;

import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import io.grpc.Attributes;
import io.grpc.CallCredentials;
import io.grpc.ChannelCredentials;
import io.grpc.CompositeChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.SecurityLevel;
import io.grpc.Status;
import java.util.concurrent.Executor;
import java.util.function.Function;

/**
 * Sends a user's token with each call, but never in clear beyond loopback unless the user has asked
 * for that. Each call is checked, because nodes advertise addresses that the user has never seen.
 * Internal: for Cairn's own modules only.
 */
public final class TokenCredentials extends CallCredentials {
  private final Function<Attributes, String> header;
  private final boolean insecure;

  /**
   * @param header returns the value of {@link Tokens#HEADER}, given the call's connection
   * @param insecure true to send the token without TLS to any address
   */
  public TokenCredentials(Function<Attributes, String> header, boolean insecure) {
    this.header = header;
    this.insecure = insecure;
  }

  public ChannelCredentials addTo(ChannelCredentials transport) {
    return CompositeChannelCredentials.create(transport, this);
  }

  /**
   * Refuses an address before anything connects to it.
   *
   * @throws ExposedTokenException if these credentials would fail every call to the address
   */
  public static void checkAddress(ChannelCredentials credentials, String address) {
    if (credentials instanceof CompositeChannelCredentials both
        && both.getChannelCredentials() instanceof InsecureChannelCredentials
        && both.getCallCredentials() instanceof TokenCredentials token
        && !token.mayTravelInClearTo(address)) {
      throw new ExposedTokenException(address);
    }
  }

  @Override
  public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
    if (call.getSecurityLevel() == SecurityLevel.PRIVACY_AND_INTEGRITY
        || mayTravelInClearTo(call.getAuthority())) {
      Metadata headers = new Metadata();
      headers.put(Tokens.HEADER, header.apply(call.getTransportAttrs()));
      applier.apply(headers);
    } else {
      ExposedTokenException refusal = new ExposedTokenException(call.getAuthority());
      applier.fail(Status.UNAUTHENTICATED.withDescription(refusal.getMessage()).withCause(refusal));
    }
  }

  /**
   * Decides by the host name rather than the connection, because a connection to loopback may lead
   * to a proxy.
   */
  private boolean mayTravelInClearTo(String address) {
    if (insecure) {
      return true;
    }
    String host = HostAndPort.fromString(address).getHost();
    return InetAddresses.isInetAddress(host)
        ? InetAddresses.forString(host).isLoopbackAddress()
        : host.equalsIgnoreCase("localhost");
  }

  /** The refusal to send a token in clear. */
  public static final class ExposedTokenException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    private ExposedTokenException(String address) {
      super(
          "The token would travel in clear to "
              + address
              + ". Use TLS, or allow that on a network that you trust, with the client's setting"
              + " insecure (--insecure for the cairn command).");
    }
  }
}
