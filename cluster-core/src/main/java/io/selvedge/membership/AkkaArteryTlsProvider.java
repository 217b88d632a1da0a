// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import akka.remote.artery.tcp.SSLEngineProvider;
import io.selvedge.failure.FailureReporter;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import scala.Option;

/**
 * Provides TLS engines for Akka Artery and prevents sender spoofing. The sender of each message
 * must match the peer's certificate, unless the peer is a cloud node, which forwards messages from
 * other nodes. Certificates come from {@link ReloadingTlsContext}. Akka instantiates this class by
 * name.
 */
public final class AkkaArteryTlsProvider implements SSLEngineProvider {
  private static final FailureReporter FORGERY =
      new FailureReporter(
          "forged-sender", "if this continues, revoke that node with 'selvedge revoke'");

  private final ActorSystem system;
  private final ReloadingTlsContext tls;
  private final int maxFrameSize;
  private final Predicate<String> mayForward;

  public AkkaArteryTlsProvider(ActorSystem system) {
    this.system = system;
    maxFrameSize =
        system
            .settings()
            .config()
            .getBytes("akka.remote.artery.advanced.maximum-frame-size")
            .intValue();
    var mailboxes = system.settings().setup().get(MailboxLimiter.class);
    mayForward = host -> mailboxes.isPresent() && mailboxes.get().joinLimiter().isCloud(host);
    var config = system.settings().config().getConfig("akka.remote.artery.ssl.config-ssl-engine");
    try {
      tls =
          new ReloadingTlsContext(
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
    var senders = new ArterySenderParser(maxFrameSize);
    return TlsContexts.server(
        tls.get(),
        system,
        (peer, plain) -> {
          for (var claimed : senders.read(plain)) {
            var authenticated = AkkaAddressConverter.of(peer);
            if (!claimed.equals(authenticated) && !mayForward.test(authenticated)) {
              var message =
                  "node "
                      + authenticated
                      + " sent a message whose sender does not match its certificate";
              FORGERY.occurred(message, null);
              throw new SSLException(message);
            }
          }
        });
  }

  @Override
  public SSLEngine createClientSSLEngine(String host, int port) {
    return TlsContexts.client(tls.get(), system, host, port);
  }

  /** Accepts every session, because the TLS handshake has already verified the peer. */
  @Override
  public Option<Throwable> verifyClientSession(String host, SSLSession session) {
    return Option.empty();
  }

  @Override
  public Option<Throwable> verifyServerSession(String host, SSLSession session) {
    return Option.empty();
  }
}
