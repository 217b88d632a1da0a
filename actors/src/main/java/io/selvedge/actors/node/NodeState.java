// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.allocation.NodeAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.report.ReceivedReportTracker;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** The immutable state of a Node entity. Class and field names are stored in snapshots. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "state")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "unknown", value = NodeState.Unknown.class),
    @JsonSubTypes.Type(name = "wanted", value = NodeState.Wanted.class),
    @JsonSubTypes.Type(name = "removed", value = NodeState.Removed.class)
})
public sealed interface NodeState {
    Past past();

    /**
     * Returns a copy of this state in which the node's published records, allocation and report
     * tracking are replaced by the given data.
     */
    NodeState with(Past past);

    /**
     * The state of a node that has never been declared, although it may have sent reports or
     * records of it may have been recovered.
     */
    record Unknown(Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Unknown(next);
        }
    }

    /** The state of a node that is currently declared. */
    record Wanted(IntentVersion mandate, NodeSpec spec, Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Wanted(mandate, spec, next);
        }
    }

    /** The state of a node that has been removed from the fabric. */
    record Removed(IntentVersion mandate, Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Removed(mandate, next);
        }
    }

    /**
     * The data that a Node entity retains whether or not the node is declared: its published
     * records, its allocation and its report tracking.
     *
     * @param claim the last request for addresses and keys that the Fabric entity granted
     * @param refused the last such request that the Fabric entity rejected; cleared when a request
     *     is granted
     * @param inbox the position up to which the node's reports have been accepted
     * @param untold the tunnel reports that their Tunnel entities have not acknowledged yet
     */
    record Past(
            @JsonProperty("stand") PublicationState published,
            @Nullable NodeAllocationRequest claim,
            @Nullable NodeAllocation allocation,
            @Nullable NodeAllocationRequest refused,
            ReceivedReportTracker inbox,
            PSortedMap<ReportId, NodeEvent.Reported> untold,
            ReportedPeers peers) {
        static final Past NONE =
                new Past(
                        PublicationState.EMPTY,
                        null,
                        null,
                        null,
                        ReceivedReportTracker.EMPTY,
                        TreePMap.empty(),
                        ReportedPeers.NONE);

        public Past {
            peers =
                    Objects.requireNonNullElse(
                            peers, ReportedPeers.NONE); // Older snapshots do not contain this
            // field.
        }

        Past with(PublicationState next) {
            return new Past(next, claim, allocation, refused, inbox, untold, peers);
        }

        Past granted(NodeAllocationRequest answered, NodeAllocation given) {
            return new Past(published, answered, given, null, inbox, untold, peers);
        }

        /**
         * Returns a copy for a node that has been removed. The node's requests for addresses and
         * keys are cleared, but the addresses that were allocated to it are retained.
         */
        Past afterRemoval() {
            return new Past(published, null, allocation, null, inbox, untold, peers);
        }

        Past refused(NodeAllocationRequest answered) {
            return new Past(published, claim, allocation, answered, inbox, untold, peers);
        }

        Past with(ReceivedReportTracker taken, PSortedMap<ReportId, NodeEvent.Reported> waiting) {
            return new Past(published, claim, allocation, refused, taken, waiting, peers);
        }

        Past with(ReportedPeers next) {
            return new Past(published, claim, allocation, refused, inbox, untold, next);
        }
    }
}
