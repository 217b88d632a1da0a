// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import akka.remote.artery.tcp.SSLEngineProvider;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import scala.Option;

/** Artery's TLS, as {@link CurrentTls} has it. Akka makes it, by its name. */
public final class ArteryTls implements SSLEngineProvider {
    private final CurrentTls tls;

    public ArteryTls(ActorSystem system) {
        var config =
                system.settings().config().getConfig("akka.remote.artery.ssl.config-ssl-engine");
        try {
            tls =
                    new CurrentTls(
                            new TlsStores(
                                    Path.of(config.getString("key-store")),
                                    Path.of(config.getString("trust-store")),
                                    config.getString("key-store-password")));
        } catch (IOException unusable) {
            throw new UncheckedIOException(unusable);
        }
    }

    @Override
    public SSLEngine createServerSSLEngine(String host, int port) {
        return TlsContexts.server(tls.get());
    }

    @Override
    public SSLEngine createClientSSLEngine(String host, int port) {
        return TlsContexts.client(tls.get(), host, port);
    }

    /** The handshake has seen to all. */
    @Override
    public Option<Throwable> verifyClientSession(String host, SSLSession session) {
        return Option.empty();
    }

    @Override
    public Option<Throwable> verifyServerSession(String host, SSLSession session) {
        return Option.empty();
    }
}
