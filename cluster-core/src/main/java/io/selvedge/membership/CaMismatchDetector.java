// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.socket.SocketOperations;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;

/**
 * Detects whether a node fails to reply because its certificate was issued by a different CA than
 * this node's.
 */
record CaMismatchDetector(TlsStores stores) {
  private static final int TIMEOUT_MILLIS = 1_000;

  /**
   * Attempts a TLS handshake with the node and returns whether its certificate is untrusted.
   * Returns false if the node does not respond in time.
   */
  boolean hasMismatch(InetSocketAddress node) {
    try (var socket = new Socket()) {
      socket.connect(node, TIMEOUT_MILLIS);
      // The timeout starts afterwards, because decrypting the key store is slow.
      var factory = TlsContexts.of(stores).getSocketFactory();
      var afterTimeout = CompletableFuture.delayedExecutor(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS);
      // Closing aborts a handshake, which the peer could otherwise prolong indefinitely.
      afterTimeout.execute(() -> SocketOperations.closeQuietly(socket));
      var host = node.getAddress().getHostAddress();
      ((SSLSocket) factory.createSocket(socket, host, node.getPort(), true)).startHandshake();
      return false;
    } catch (SSLHandshakeException rejected) {
      return rejected.getCause() instanceof CertificateException;
    } catch (IOException unreachable) {
      return false;
    }
  }
}
