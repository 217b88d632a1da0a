// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.plan.IpsecResource.Connection;
import io.selvedge.plan.PeerPlan.Daemon;
import java.util.Objects;

/** What the path logic wants done to an IKE daemon, and why. */
public sealed interface PathAction {
    /** Which tunnels' daemon it is for. */
    Daemon daemon();

    /** The name of the connection that it is about. */
    String connectionName();

    String cause();

    /** The name of the peer that it is about. */
    default String peer() {
        return Objects.requireNonNullElse(IkeSas.peerOf(connectionName()), connectionName());
    }

    record Initiate(Daemon daemon, Connection connection, String cause) implements PathAction {
        @Override
        public String connectionName() {
            return connection.name();
        }
    }

    /** Add the second child to the association that stands. */
    record Widen(Daemon daemon, Connection connection, String cause) implements PathAction {
        @Override
        public String connectionName() {
            return connection.name();
        }
    }

    /** Give a child new keys, which makes it the newest: of equal ones, that takes the packets. */
    record Prefer(Daemon daemon, long child, String connectionName, String cause)
            implements PathAction {}

    /** End an association at once, without waiting for the peer. */
    record Terminate(Daemon daemon, long association, String connectionName, String cause)
            implements PathAction {}
}
