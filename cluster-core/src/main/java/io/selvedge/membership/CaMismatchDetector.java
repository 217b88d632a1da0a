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

/** Tells nodes that are silent from those that nobody here can talk to. */
record CaMismatchDetector(TlsStores stores) {
    private static final Logger LOG = LoggerFactory.getLogger(CaMismatchDetector.class);
    private static final int PATIENCE_MILLIS = 1_000;

    /** Whether who answers there, soon, has a certificate of another CA than this node's. */
    boolean answersAt(InetSocketAddress node) {
        try (var socket = new Socket()) {
            socket.connect(node, PATIENCE_MILLIS);
            var late = CompletableFuture.delayedExecutor(PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
            late.execute(() -> close(socket));
            var factory = TlsContexts.of(stores).getSocketFactory();
            var host = node.getAddress().getHostAddress();
            ((SSLSocket) factory.createSocket(socket, host, node.getPort(), true)).startHandshake();
            return false;
        } catch (SSLHandshakeException refused) {
            return refused.getCause() instanceof CertificateException;
        } catch (IOException silent) {
            return false;
        }
    }

    /** A handshake may be drawn out for as long as the other likes. */
    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException closedBefore) {
            LOG.atDebug().setCause(closedBefore).log("not closed");
        }
    }
}
