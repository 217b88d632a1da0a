// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

import io.selvedge.model.Cidr;
import io.selvedge.model.NatMapping;
import io.selvedge.model.Payload.Endpoint;
import io.selvedge.model.Payload.NodeGrant;
import io.selvedge.model.Payload.Observation;
import io.selvedge.model.Subject;
import io.selvedge.replication.trust.View;
import io.selvedge.replication.trust.View.Believed;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * One end of a tunnel to be: a node, and all that is believed of it. Two equal ends on both sides
 * give an equal tunnel.
 */
record TunnelEnd(
        Subject node,
        Believed<NodeGrant> grant,
        @Nullable Believed<Endpoint> endpoint,
        @Nullable Believed<Observation> observation,
        @Nullable Believed<NatMapping> mapping,
        List<Subject> connectors) {
    /** An end that somebody may look for anywhere. */
    static TunnelEnd of(View view, Subject node) {
        return new TunnelEnd(
                node,
                grantOf(view, node),
                view.endpoint(node),
                view.observation(node),
                view.mapping(node),
                List.of());
    }

    /** An end whose whereabouts do not matter, because the settings name the way. */
    static TunnelEnd granted(View view, Subject node) {
        return new TunnelEnd(node, grantOf(view, node), null, null, null, view.connectorsOf(node));
    }

    NodeGrant says() {
        return grant.payload();
    }

    /** Where its pods are, and the node itself. */
    SortedSet<Cidr> prefixes() {
        var prefixes = new TreeSet<>(says().podCidrs());
        prefixes.addAll(address());
        return prefixes;
    }

    /** The node itself, without its pods. */
    SortedSet<Cidr> address() {
        var address = new TreeSet<Cidr>();
        address.add(says().fabricAddress().asCidr());
        return address;
    }

    private static Believed<NodeGrant> grantOf(View view, Subject node) {
        var grant = view.grant(node);
        if (grant == null) {
            throw new IllegalStateException("planned a peer without a grant: " + node);
        }
        return grant;
    }
}
