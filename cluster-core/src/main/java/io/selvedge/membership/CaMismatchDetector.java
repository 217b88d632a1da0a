// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLSocket;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects whether a node fails to reply because its certificate was issued by a different CA than
 * this node's.
 */
record CaMismatchDetector(TlsStores stores) {
  private static final Logger LOG = LoggerFactory.getLogger(CaMismatchDetector.class);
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
      afterTimeout.execute(() -> close(socket));
      var host = node.getAddress().getHostAddress();
      ((SSLSocket) factory.createSocket(socket, host, node.getPort(), true)).startHandshake();
      return false;
    } catch (SSLHandshakeException rejected) {
      return rejected.getCause() instanceof CertificateException;
    } catch (IOException unreachable) {
      return false;
    }
  }

  /**
   * Closes the socket to abort a handshake, which the peer could otherwise prolong indefinitely.
   */
  private static void close(Socket socket) {
    try {
      socket.close();
    } catch (IOException closedBefore) {
      LOG.debug("failed to close the socket", closedBefore);
    }
  }
}
