// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Role;
import java.util.Collections;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The node-specific settings for joining the Akka cluster.
 *
 * @param dataCenter the Akka data center: {@value #CLOUD} on cloud nodes, otherwise the node's site
 */
public record AkkaClusterSettings(
        IpAddress fabricAddress,
        int port,
        String dataCenter,
        SortedSet<Role> roles,
        TlsStores stores) {
    /** The Akka data center of all cloud nodes. No site may have this name. */
    public static final String CLOUD = "cloud";

    public AkkaClusterSettings {
        roles = Collections.unmodifiableSortedSet(new TreeSet<>(roles));
        if (dataCenter.isBlank()) {
            throw new IllegalArgumentException("the Akka data center of a node must not be blank");
        }
        if (dataCenter.equals(CLOUD) != roles.contains(Role.CLOUD)) {
            throw new IllegalArgumentException(
                    ("the data center name '%s' is reserved for nodes with the role"
                                    + " cloud; choose a different site name")
                            .formatted(CLOUD));
        }
    }

    /**
     * Derives the settings from a node's grant. A node that runs the authority is a cloud node, an
     * edge is in the data center of its site, and a cloud agent has a data center of its own.
     */
    public static AkkaClusterSettings of(NodeGrant grant, int port, TlsStores stores) {
        var roles = new TreeSet<>(grant.roles());
        if (grant.hasAuthority()) {
            roles.add(Role.CLOUD);
        }
        var dataCenter =
                roles.contains(Role.CLOUD)
                        ? CLOUD
                        : roles.contains(Role.AGENT) ? "agent-" + grant.name() : grant.site();
        return new AkkaClusterSettings(grant.fabricAddress(), port, dataCenter, roles, stores);
    }

    public boolean isCloud() {
        return roles.contains(Role.CLOUD);
    }
}
