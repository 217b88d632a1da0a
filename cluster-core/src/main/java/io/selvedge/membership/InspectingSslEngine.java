// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import io.selvedge.pki.IkeKeys;
import java.nio.ByteBuffer;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Collection;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * An {@link SSLEngine} wrapper that applies a {@link TlsPeerAuthorizer} to every TLS record, and
 * passes decrypted data to an inspector before the caller receives the data. A trust manager would
 * not suffice, because it sees neither established connections nor resumed sessions.
 */
final class InspectingSslEngine extends SSLEngine {
  /**
   * The tag of an IP address among a certificate's subject alternative names (RFC 5280, 4.2.1.6).
   */
  private static final int IP_ADDRESS = 7;

  private final SSLEngine engine;
  private final TlsPeerAuthorizer peers;
  private final Inspector inspector;

  /** The authenticated peer, or null during the handshake. */
  private @Nullable Peer peer;

  private record Peer(IpAddress address, IkeKey key) {}

  /** Inspects decrypted data. An inspector closes the connection by throwing an exception. */
  @FunctionalInterface
  interface Inspector {
    void inspect(IpAddress peer, ByteBuffer plain) throws SSLException;
  }

  InspectingSslEngine(SSLEngine engine, TlsPeerAuthorizer peers, Inspector inspector) {
    this.engine = engine;
    this.peers = peers;
    this.inspector = inspector;
  }

  /**
   * Decrypts into the first destination buffer only, because Akka always passes a single buffer.
   */
  @Override
  public SSLEngineResult unwrap(ByteBuffer from, ByteBuffer[] to, int offset, int length)
      throws SSLException {
    var plain = to[offset];
    int start = plain.position();
    var result = engine.unwrap(from, plain);
    if (result.bytesProduced() > 0 || result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
      plain.position(start);
      inspector.inspect(acceptedPeer(), plain.slice(start, result.bytesProduced()));
      plain.position(start + result.bytesProduced());
    }
    return result;
  }

  @Override
  public SSLEngineResult wrap(ByteBuffer[] from, int offset, int length, ByteBuffer to)
      throws SSLException {
    int start = to.position();
    var result = engine.wrap(from, offset, length, to);
    if (result.bytesConsumed() > 0 || result.getHandshakeStatus() == HandshakeStatus.FINISHED) {
      to.position(start); // Akka sends the content of the buffer even after an exception.
      var _ = acceptedPeer();
      to.position(start + result.bytesProduced());
    }
    return result;
  }

  private IpAddress acceptedPeer() throws SSLException {
    if (peer == null) {
      peer = peerOf((X509Certificate) engine.getSession().getPeerCertificates()[0]);
    }
    if (!peers.accepts(peer.address(), peer.key())) {
      throw new SSLException("the key of node " + peer.address() + " is revoked or has no grant");
    }
    return peer.address();
  }

  private static Peer peerOf(X509Certificate certificate) throws SSLException {
    try {
      return Stream.ofNullable(certificate.getSubjectAlternativeNames())
          .flatMap(Collection::stream)
          .filter(name -> name.getFirst().equals(IP_ADDRESS))
          .map(name ->
              new Peer(
                  IpAddress.parse(name.get(1).toString()),
                  IkeKeys.ikeKey(certificate.getPublicKey())))
          .findFirst()
          .orElseThrow(() -> new SSLException("the peer's certificate contains no fabric address"));
    } catch (CertificateParsingException unreadable) {
      throw new SSLException(unreadable);
    }
  }

  @Override
  public Runnable getDelegatedTask() {
    return engine.getDelegatedTask();
  }

  @Override
  public void closeInbound() throws SSLException {
    engine.closeInbound();
  }

  @Override
  public boolean isInboundDone() {
    return engine.isInboundDone();
  }

  @Override
  public void closeOutbound() {
    engine.closeOutbound();
  }

  @Override
  public boolean isOutboundDone() {
    return engine.isOutboundDone();
  }

  @Override
  public String[] getSupportedCipherSuites() {
    return engine.getSupportedCipherSuites();
  }

  @Override
  public String[] getEnabledCipherSuites() {
    return engine.getEnabledCipherSuites();
  }

  @Override
  public void setEnabledCipherSuites(String[] suites) {
    engine.setEnabledCipherSuites(suites);
  }

  @Override
  public String[] getSupportedProtocols() {
    return engine.getSupportedProtocols();
  }

  @Override
  public String[] getEnabledProtocols() {
    return engine.getEnabledProtocols();
  }

  @Override
  public void setEnabledProtocols(String[] protocols) {
    engine.setEnabledProtocols(protocols);
  }

  @Override
  public SSLSession getSession() {
    return engine.getSession();
  }

  @Override
  public void beginHandshake() throws SSLException {
    engine.beginHandshake();
  }

  @Override
  public HandshakeStatus getHandshakeStatus() {
    return engine.getHandshakeStatus();
  }

  @Override
  public void setUseClientMode(boolean client) {
    engine.setUseClientMode(client);
  }

  @Override
  public boolean getUseClientMode() {
    return engine.getUseClientMode();
  }

  @Override
  public void setNeedClientAuth(boolean needed) {
    engine.setNeedClientAuth(needed);
  }

  @Override
  public boolean getNeedClientAuth() {
    return engine.getNeedClientAuth();
  }

  @Override
  public void setWantClientAuth(boolean wanted) {
    engine.setWantClientAuth(wanted);
  }

  @Override
  public boolean getWantClientAuth() {
    return engine.getWantClientAuth();
  }

  @Override
  public void setEnableSessionCreation(boolean enabled) {
    engine.setEnableSessionCreation(enabled);
  }

  @Override
  public boolean getEnableSessionCreation() {
    return engine.getEnableSessionCreation();
  }
}
