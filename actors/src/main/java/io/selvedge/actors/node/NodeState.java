// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.allocation.Allocation;
import io.selvedge.actors.allocation.AllocationClaim;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.actors.publication.PublicationState;
import io.selvedge.report.Inbox;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.pcollections.PSortedMap;
import org.pcollections.TreePMap;

/** What a Node knows. Immutable. */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "state")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "unknown", value = NodeState.Unknown.class),
    @JsonSubTypes.Type(name = "wanted", value = NodeState.Wanted.class),
    @JsonSubTypes.Type(name = "removed", value = NodeState.Removed.class)
})
public sealed interface NodeState {
    Past past();

    /** Whatever may happen to a node, it keeps its past. */
    NodeState with(Past past);

    /** Nobody declared it yet, though it may have been found or have reported. */
    record Unknown(Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Unknown(next);
        }
    }

    /** Since it was declared. */
    record Wanted(IntentVersion mandate, NodeSpec spec, Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Wanted(mandate, spec, next);
        }
    }

    /** Since it was wanted no more. */
    record Removed(IntentVersion mandate, Past past) implements NodeState {
        @Override
        public NodeState with(Past next) {
            return new Removed(mandate, next);
        }
    }

    /**
     * What a node has of before.
     *
     * @param claim the last one that the Cluster answered with what is the node's
     * @param refused the last one that it answered with a reason, until it answers otherwise
     * @param inbox how far the node's reports were taken
     * @param untold reports of tunnels that their Tunnels have not journaled yet
     */
    record Past(
            @JsonProperty("stand") PublicationState published,
            @Nullable AllocationClaim claim,
            @Nullable Allocation allocation,
            @Nullable AllocationClaim refused,
            Inbox inbox,
            PSortedMap<ReportId, NodeEvent.Reported> untold,
            ReportedPeers peers) {
        static final Past NONE =
                new Past(
                        PublicationState.EMPTY,
                        null,
                        null,
                        null,
                        Inbox.EMPTY,
                        TreePMap.empty(),
                        ReportedPeers.NONE);

        public Past {
            peers = Objects.requireNonNullElse(peers, ReportedPeers.NONE); // in older snapshots
        }

        Past with(PublicationState next) {
            return new Past(next, claim, allocation, refused, inbox, untold, peers);
        }

        Past granted(AllocationClaim answered, Allocation given) {
            return new Past(published, answered, given, null, inbox, untold, peers);
        }

        /** What is the node's for ever stays, the claim itself does not. */
        Past dismissed() {
            return new Past(published, null, allocation, null, inbox, untold, peers);
        }

        Past refused(AllocationClaim answered) {
            return new Past(published, claim, allocation, answered, inbox, untold, peers);
        }

        Past with(Inbox taken, PSortedMap<ReportId, NodeEvent.Reported> waiting) {
            return new Past(published, claim, allocation, refused, taken, waiting, peers);
        }

        Past with(ReportedPeers next) {
            return new Past(published, claim, allocation, refused, inbox, untold, next);
        }
    }
}
