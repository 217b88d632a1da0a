// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.cluster;

import io.selvedge.membership.ReachableNodes;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.node.status.StatusRegistry;
import io.selvedge.paths.PathHealth;
import io.selvedge.paths.PeerHealth;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports which nodes the node agent can currently reach, based on the snapshots in the status
 * registry.
 */
public record AgentReachableNodes(StatusRegistry statusRegistry, QueryReplyTracker replies)
        implements ReachableNodes {
    @Override
    public boolean cloud() {
        return statusRegistry.replication().cloudReachable();
    }

    @Override
    public List<IpAddress> edges() {
        var state = statusRegistry.viewAndPlan();
        if (state == null) {
            return List.of();
        }
        var tunnels = statusRegistry.tunnels().health();
        return state.view().grants().values().stream()
                .map(grant -> grant.payload())
                .filter(grant -> !grant.hasAuthority())
                .filter(grant ->
                        isResponsive(tunnels.get(grant.name()))
                                || replies.isResponsive(grant.fabricAddress()))
                .map(NodeGrant::fabricAddress)
                .toList();
    }

    private static boolean isResponsive(@Nullable PeerHealth peer) {
        return peer != null
                && (peer.health() == PathHealth.HEALTHY || peer.health() == PathHealth.DEGRADED);
    }
}
