// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.RecordPublicKey;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Selects the connector to which a node sends its reports, and stays with a reachable connector as
 * long as it responds. Only connectors that run the authority accept reports, and such a connector
 * reports to itself. Not thread-safe.
 */
final class GatewaySelector {
    /** The number of consecutive timeouts after which the next connector is tried. */
    private static final int MAX_TIMEOUTS = 3;

    private final Subject self;
    private SortedSet<Subject> reachable = new TreeSet<>();
    private int index;
    private int timeouts;

    GatewaySelector(Subject self) {
        this.self = self;
    }

    void reachable(SortedSet<Subject> peers) {
        reachable = peers;
    }

    /** Returns the fabric address of the selected connector, or null if none is reachable. */
    @Nullable IpAddress choose(View view, int timeouts) {
        var own = view.grant(self);
        if (own != null && acceptsReports(own.payload())) {
            return own.payload().fabricAddress();
        }
        if (timeouts > this.timeouts && timeouts % MAX_TIMEOUTS == 0) {
            index++;
        }
        this.timeouts = timeouts;
        var addresses =
                reachable.stream()
                        .map(view::grant)
                        .filter(grant -> grant != null && acceptsReports(grant.payload()))
                        .map(grant -> grant.payload().fabricAddress())
                        .toList();
        return addresses.isEmpty() ? null : addresses.get(Math.floorMod(index, addresses.size()));
    }

    static boolean acceptsReports(Payload.NodeGrant node) {
        return node.isConnector() && node.hasAuthority();
    }

    /**
     * Returns whether the view contains a connector that accepts reports and has the given fabric
     * address and record key.
     */
    static boolean isGateway(View view, IpAddress address, RecordPublicKey key) {
        var node = view.nodeAt(address);
        var grant = node == null ? null : view.grant(node);
        return grant != null
                && acceptsReports(grant.payload())
                && grant.payload().recordKey().equals(key);
    }
}
