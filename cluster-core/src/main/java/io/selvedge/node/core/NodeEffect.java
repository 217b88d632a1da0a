// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.core;

import io.selvedge.model.Cidr;
import io.selvedge.model.IpAddress;
import io.selvedge.model.Payload;
import io.selvedge.model.Report;
import io.selvedge.model.Subject;
import io.selvedge.plan.Plan;
import io.selvedge.plan.service.FlapDamping;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.replication.service.Services;
import io.selvedge.replication.trust.ObservedEndpoint;
import io.selvedge.replication.trust.View;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** What a node is to do next, and which part of it. Parts may be told the same again. */
public sealed interface NodeEffect {
    /**
     * For the machine: one pass of the reconciler. It ends with {@link NodeInput.MachineHolds} or
     * {@link NodeInput.MachineFailed}, and none begins before it has ended.
     */
    record Reconcile(Plan plan, Pass kind) implements NodeEffect {}

    /** What a pass is for. */
    enum Pass {
        /** The machine has not held this plan yet. */
        CHANGE,
        /** It has, so any difference is tampering. */
        DRIFT,
        /**
         * It holds the same for other reasons, and nobody doubts that: there is nothing to look at.
         */
        REASONS
    }

    /** {@link NodeInput.LookDue} is to come after this pause; a later one takes its place. */
    record LookAfter(Duration pause) implements NodeEffect {}

    /** For the paths: the machine holds this plan now. */
    record KeepPaths(Plan plan) implements NodeEffect {}

    /**
     * For people: what is believed now leads to no plan, so the last one stays.
     *
     * @param why null when there is a plan again
     */
    record Unplanned(@Nullable RuntimeException why) implements NodeEffect {}

    /**
     * For the services: all that their rules rest on.
     *
     * @param plan that the machine holds, so that the filter stands before them
     */
    record KeepServices(
            Services services, View view, Plan plan, Map<Subject, FlapDamping.Probed> peers)
            implements NodeEffect {}

    /** For gossip: what the node says of itself. */
    record Say(Payload payload) implements NodeEffect {}

    /** For people: by prefix of the host's own network, the one of the fabric that it lies in. */
    record Overlapping(SortedMap<Cidr, Cidr> prefixes) implements NodeEffect {
        public Overlapping {
            prefixes = new TreeMap<>(prefixes);
        }
    }

    /** For the paths: their routes may have been changed by somebody else. */
    record DoubtPaths() implements NodeEffect {}

    /** For the paths: the direct one to this peer may be dead. */
    record DoubtPath(Subject peer) implements NodeEffect {}

    /** For gossip: this peer is to hear that the direct path to it was left. */
    record TellDetour(Subject peer) implements NodeEffect {}

    /** For the paths: larger packets than these do not pass to a peer; 0 when all do. */
    record LimitPath(IpAddress peer, int mtu) implements NodeEffect {}

    /** For the paths: what {@link NodeInput.ForwardingProbed} says. */
    record JudgeConnector(IpAddress connector, boolean answered) implements NodeEffect {}

    /** For gossip and reports: the machine has this address, datagrams can be sent from it. */
    record Bind(IpAddress address) implements NodeEffect {}

    /** For gossip and reports: the peers that can be reached now. */
    record Reach(SortedSet<Subject> peers) implements NodeEffect {
        public Reach {
            peers = new TreeSet<>(peers);
        }
    }

    /** For gossip, on a connector: from where peers come. */
    record Sight(SortedMap<Subject, ObservedEndpoint> peers) implements NodeEffect {
        public Sight {
            peers = new TreeMap<>(peers);
        }
    }

    /** For gossip: what the authority on this node has published. */
    record Publish(Collection<SignedRecord> records) implements NodeEffect {
        public Publish {
            records = List.copyOf(records);
        }
    }

    /** For reports: by whom they may be taken. */
    record Believe(View view) implements NodeEffect {}

    /** For reports: what there is to tell the authority. */
    record Note(List<Report> reports) implements NodeEffect {
        public Note {
            reports = List.copyOf(reports);
        }
    }

    /** For the cluster plane, which has an address now: who may be in it. */
    record Join(View view) implements NodeEffect {}
}
