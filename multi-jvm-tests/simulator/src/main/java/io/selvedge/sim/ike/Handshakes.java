// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.ike;

import io.selvedge.model.Cidr;
import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.sim.ike.IkePacket.AuthReply;
import io.selvedge.sim.ike.IkePacket.AuthRequest;
import io.selvedge.sim.ike.IkePacket.InitReply;
import io.selvedge.sim.net.UdpEndpoint;
import java.util.Collections;
import org.jspecify.annotations.Nullable;

/**
 * Implements the IKE_SA_INIT and IKE_AUTH exchanges that establish an IKE SA, for one simulated IKE daemon.
 */
final class Handshakes {
    private final IkeDaemon daemon;

    Handshakes(IkeDaemon daemon) {
        this.daemon = daemon;
    }

    /**
     * Handles an IKE_SA_INIT request. A daemon that has any connection loaded replies, because it does not know the peer's identity yet.
     */
    void init(UdpEndpoint from, long spi) {
        if (!daemon.connections().isEmpty()) {
            daemon.answer(from, new InitReply(spi));
        }
    }

    void initReplied(@Nullable Sa sa) {
        if (sa == null || sa.established || !(sa.pending instanceof IkePacket.InitRequest)) {
            return;
        }
        var own = sa.connection;
        if (!daemon.keys().contains(own.localKey())) {
            daemon.remove(sa);
            return;
        }
        daemon.ask(
                sa,
                new AuthRequest(
                        sa.spi,
                        own.localId(),
                        own.remoteId(),
                        own.localKey(),
                        own.remoteKey(),
                        own.localSelectors(),
                        own.remoteSelectors()));
    }

    /**
     * Handles an IKE_AUTH request. A retransmitted request gets the same reply as the original.
     */
    void auth(UdpEndpoint from, AuthRequest request, long now) {
        var known = daemon.byPeerSpi(request.initiatorSpi());
        if (known != null) {
            known.heardAt = now;
            daemon.answer(from, reply(request, known));
            return;
        }
        var connection = connectionFor(request);
        if (connection == null) {
            var nothing = Collections.<Cidr>emptySortedSet();
            daemon.answer(from, new AuthReply(request.initiatorSpi(), 0, nothing, nothing));
            return;
        }
        var sa = daemon.add(connection, false, from);
        // Choose whichever of the connection's two CHILD_SA configurations fits the proposal best.
        var second = connection.transit();
        boolean wide =
                second != null
                        && !Cidr.common(second.local(), request.responderSelectors())
                                .equals(
                                        Cidr.common(
                                                connection.localSelectors(),
                                                request.responderSelectors()));
        daemon.settle(
                sa,
                request.initiatorSpi(),
                Cidr.common(
                        second != null && wide ? second.local() : connection.localSelectors(),
                        request.responderSelectors()),
                Cidr.common(connection.remoteSelectors(), request.initiatorSelectors()));
        daemon.answer(from, reply(request, sa));
    }

    private static AuthReply reply(AuthRequest request, Sa sa) {
        return new AuthReply(request.initiatorSpi(), sa.spi, sa.remoteSelectors, sa.localSelectors);
    }

    void authReplied(@Nullable Sa sa, AuthReply reply) {
        if (sa == null || sa.established || !(sa.pending instanceof AuthRequest)) {
            return;
        }
        if (reply.responderSpi() == 0) {
            daemon.remove(sa);
        } else {
            daemon.settle(
                    sa,
                    reply.responderSpi(),
                    reply.initiatorSelectors(),
                    reply.responderSelectors());
        }
    }

    /**
     * Returns the connection whose identities and keys match the request, or null. Prefers a connection whose traffic selectors mirror the proposal.
     */
    private @Nullable Connection connectionFor(AuthRequest request) {
        Connection fitting = null;
        for (var own : daemon.connections().values()) {
            boolean fits =
                    own.localId().equals(request.responderId())
                            && own.remoteId().equals(request.initiatorId())
                            && own.localKey().equals(request.responderKey())
                            && own.remoteKey().equals(request.initiatorKey())
                            && daemon.keys().contains(own.localKey());
            if (fits && mirrors(own, request)) {
                return own;
            }
            if (fits && fitting == null) {
                fitting = own;
            }
        }
        return fitting;
    }

    private static boolean mirrors(Connection own, AuthRequest request) {
        return own.localSelectors().equals(request.responderSelectors())
                && own.remoteSelectors().equals(request.initiatorSelectors());
    }
}
