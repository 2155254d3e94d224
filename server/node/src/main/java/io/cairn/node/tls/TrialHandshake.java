package io.cairn.node.tls;

import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufAllocator;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContext;
import io.grpc.netty.shaded.io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import org.jspecify.annotations.Nullable;

/**
 * Runs a TLS handshake in memory, so that a certificate's hosts and key are checked exactly as a
 * real client would check them.
 */
final class TrialHandshake {
  private static final int BUFFER_BYTES = 64 << 10;
  private static final int MAX_TURNS = 100;

  private TrialHandshake() {}

  /**
   * True if a client that trusts the certificate itself accepts the server.
   *
   * @param host by which the client calls; null to check none
   */
  static boolean succeeds(SslContext port, X509Certificate own, @Nullable String host) {
    SSLEngine server = port.newEngine(ByteBufAllocator.DEFAULT);
    server.setNeedClientAuth(false);
    SslContext trusting = null;
    SSLEngine client = null;
    try {
      trusting = GrpcSslContexts.forClient().trustManager(own).build();
      client = trusting.newEngine(ByteBufAllocator.DEFAULT, host == null ? "node" : host, 0);
      SSLParameters parameters = client.getSSLParameters();
      parameters.setEndpointIdentificationAlgorithm(host == null ? "" : "HTTPS");
      client.setSSLParameters(parameters);
      return shake(client, server);
    } catch (SSLException | IllegalArgumentException refused) {
      return false;
    } finally {
      ReferenceCountUtil.release(server);
      ReferenceCountUtil.release(client);
      ReferenceCountUtil.release(trusting);
    }
  }

  private static boolean shake(SSLEngine client, SSLEngine server) throws SSLException {
    ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
    ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
    for (int i = 0; i < MAX_TURNS; i++) {
      if (turn(client, toClient, toServer)) {
        return true;
      }
      turn(server, toServer, toClient);
    }
    return false;
  }

  /** Returns true if this end has finished. */
  private static boolean turn(SSLEngine end, ByteBuffer in, ByteBuffer out) throws SSLException {
    HandshakeStatus read =
        end.unwrap(in.flip(), ByteBuffer.allocate(BUFFER_BYTES)).getHandshakeStatus();
    in.compact();
    for (Runnable task = end.getDelegatedTask(); task != null; task = end.getDelegatedTask()) {
      task.run();
    }
    HandshakeStatus written = end.wrap(ByteBuffer.allocate(0), out).getHandshakeStatus();
    return read == HandshakeStatus.FINISHED || written == HandshakeStatus.FINISHED;
  }
}
