// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.node;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.allocation.NodeAllocation;
import io.selvedge.actors.allocation.NodeAllocationRequest;
import io.selvedge.actors.command.NodeSpec;
import io.selvedge.actors.command.RemovalReason;
import io.selvedge.actors.entity.IntentVersion;
import io.selvedge.actors.entity.ReportId;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.Subject;
import io.selvedge.replication.record.SignedRecord;
import io.selvedge.wire.MalformedRecord;
import io.selvedge.wire.ReportCodec;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * A journaled event of a Node entity. Class and field names are stored in the journal, so subtypes
 * and fields may be added but never renamed or removed.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "declared", value = NodeEvent.Declared.class),
    @JsonSubTypes.Type(name = "removed", value = NodeEvent.Removed.class),
    @JsonSubTypes.Type(name = "granted", value = NodeEvent.Granted.class),
    @JsonSubTypes.Type(name = "refused", value = NodeEvent.Refused.class),
    @JsonSubTypes.Type(name = "recovered", value = NodeEvent.Recovered.class),
    @JsonSubTypes.Type(name = "published", value = NodeEvent.Published.class),
    @JsonSubTypes.Type(name = "epoch-opened", value = NodeEvent.EpochOpened.class),
    @JsonSubTypes.Type(name = "missed", value = NodeEvent.Missed.class),
    @JsonSubTypes.Type(name = "reported", value = NodeEvent.Reported.class),
    @JsonSubTypes.Type(name = "told", value = NodeEvent.Told.class)
})
public sealed interface NodeEvent {
    /** The node was declared, or its desired state changed. */
    record Declared(IntentVersion mandate, NodeSpec spec) implements NodeEvent {}

    /**
     * The node was removed from the fabric.
     *
     * @param why the reason for the removal, or null if it is unknown
     */
    record Removed(
            IntentVersion mandate,
            @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable RemovalReason why)
            implements NodeEvent {}

    /** The Fabric entity granted the node's request for addresses and keys. */
    record Granted(NodeAllocationRequest claim, NodeAllocation allocation) implements NodeEvent {}

    /** The Fabric entity rejected the node's request for addresses and keys. */
    record Refused(NodeAllocationRequest claim, String problem) implements NodeEvent {}

    /** A record that was missing from a restored journal was recovered from the fabric. */
    record Recovered(SignedRecord record) implements NodeEvent {}

    /** The Node entity signed and published a record. */
    record Published(SignedRecord record) implements NodeEvent {}

    /**
     * The node started a new numbering sequence (epoch) for its reports, starting at 1. Reports
     * from earlier sequences are no longer accepted.
     */
    record EpochOpened(long epoch, long nonce, Instant receivedAt) implements NodeEvent {}

    /**
     * A range of the node's reports is permanently lost: a restored journal does not contain them,
     * and the node no longer has them.
     *
     * @param first the first lost report; the range ends with the number {@code last}
     * @param at the time of the first report after the gap, on the node's clock
     * @param hlc the time of the first report after the gap, on the fabric's hybrid logical clock
     */
    record Missed(ReportId first, long last, Instant at, HybridTimestamp hlc, Instant receivedAt)
            implements NodeEvent {}

    /** The authority received a new report from the node. */
    record Reported(ReportId id, io.selvedge.model.TimestampedReport what, Instant receivedAt)
            implements NodeEvent {
        /**
         * Creates the journal event for a node's report. Peer inventory reports are stored as raw
         * bytes, because the previous release does not know that report type. The journal thus
         * remains readable after a rollback to that release.
         */
        static Reported of(
                ReportId id, io.selvedge.model.TimestampedReport what, Instant receivedAt) {
            var stored =
                    what.report() instanceof Report.Inventory
                            ? new Report.Unknown(ReportCodec.encode(what))
                            : what.report();
            return new Reported(
                    id,
                    new io.selvedge.model.TimestampedReport(what.at(), what.hlc(), stored),
                    receivedAt);
        }

        /**
         * Returns the report, decoding it if it was journaled as raw bytes and this release knows
         * its type.
         */
        public Report decodedReport() {
            try {
                return what.report() instanceof Report.Unknown(var raw)
                        ? ReportCodec.decode(raw).report()
                        : what.report();
            } catch (MalformedRecord malformed) {
                return what.report();
            }
        }
    }

    /**
     * The Tunnel entity for a peer acknowledged that it has journaled this node's reports up to the
     * given report.
     */
    record Told(Subject peer, ReportId upTo) implements NodeEvent {}
}
