// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Subject;
import io.selvedge.paths.ObservedPaths;
import io.selvedge.paths.PeerPath;
import io.selvedge.plan.HostNetwork;
import io.selvedge.plan.Plan;
import io.selvedge.plan.UplinkChoice;
import io.selvedge.plan.service.FlapDamping;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.View;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;

/** What happened on a node that may lead to something else on it. */
public sealed interface NodeInput {
    /** What the records say now. */
    record Believed(View view) implements NodeInput {}

    /** The services that the records say now. */
    record Served(Services services) implements NodeInput {}

    /** What probes say of all peers, whenever that is something else. */
    record Probed(Map<Subject, FlapDamping.Probed> peers) implements NodeInput {
        public Probed {
            peers = Map.copyOf(peers);
        }
    }

    /**
     * The peers that have answered a probe since their packets take a relay, whenever these are
     * others.
     *
     * @param paths the {@link PeerPath#sinceMillis} of each
     */
    record RelaysProven(Map<Subject, Long> paths) implements NodeInput {
        public RelaysProven {
            paths = Map.copyOf(paths);
        }
    }

    /** The node has something else to say of itself. */
    record Said(Payload payload) implements NodeInput {}

    /** The prefixes of the host's own network, outside of the fabric. */
    record Surrounded(HostNetwork underlay) implements NodeInput {}

    /** A {@link NodeEffect.Reconcile} has ended well: the machine holds the plan. */
    record MachineHolds(Plan plan) implements NodeInput {}

    /**
     * A {@link NodeEffect.Reconcile} has ended, and the machine is closed as planned, but something
     * that it opens failed: a tunnel's daemon, say. The others serve.
     */
    record MachineHoldsPart(Plan plan) implements NodeInput {}

    /** A {@link NodeEffect.Reconcile} has ended before the machine held its plan. */
    record MachineFailed() implements NodeInput {}

    /** The machine may have lost what it was given: somebody changed routes, say. */
    record MachineDoubted() implements NodeInput {}

    /** The pause of the last {@link NodeEffect.LookAfter} is over. */
    record LookDue() implements NodeInput {}

    /** The largest packet that passes to a peer was found; 0 when the device's own does. */
    record PathLimited(IpAddress peer, int mtu) implements NodeInput {}

    /** A probe that one of several connectors had to forward, by that one's fabric address. */
    record ForwardingProbed(IpAddress connector, boolean answered) implements NodeInput {}

    /** Which addresses of {@link io.selvedge.plan.CloudPlan#connector} answer no more. */
    record ConnectorSilent(Set<IpAddress> addresses) implements NodeInput {
        public ConnectorSilent {
            addresses = Set.copyOf(addresses);
        }
    }

    /** Which connectors answer by TCP, and not by UDP. */
    record UdpBlocked(Set<Subject> connectors) implements NodeInput {
        public UdpBlocked {
            connectors = Set.copyOf(connectors);
        }
    }

    /** The connectors whose main IKE daemon answers, and not this node's worker. */
    record WorkersAway(Set<Subject> connectors) implements NodeInput {
        public WorkersAway {
            connectors = Set.copyOf(connectors);
        }
    }

    /** By which uplink tunnels are to go. */
    record Steered(UplinkChoice way) implements NodeInput {}

    /** The paths of a plan were looked at, and what was to be done for them was done. */
    record PathsSeen(Plan plan, ObservedPaths observed, SortedMap<String, PeerPath> paths)
            implements NodeInput {}

    /** This node has left its direct path to a peer. */
    record Detoured(Subject peer) implements NodeInput {}

    /** A peer has left its direct path to this node. */
    record DetourHeard(Subject peer) implements NodeInput {}

    /** The authority on this node has published. */
    record Published(Collection<SignedRecord> records) implements NodeInput {
        public Published {
            records = List.copyOf(records);
        }
    }

    /**
     * Reports were acknowledged, and few wait.
     *
     * @param whole whether none was dropped since the last time
     */
    record ReportsDelivered(boolean whole) implements NodeInput {}

    /** That {@link NodeCore#PUBLISH_AGAIN} went by. */
    record PublishDue() implements NodeInput {}

    /** One of its parts has started, or was restarted, and knows nothing yet. */
    record PartStarted() implements NodeInput {}
}
