// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import io.selvedge.model.Bytes;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.ReportCause;
import io.selvedge.model.Subject;
import io.selvedge.model.TimestampedReport;
import io.selvedge.wire.proto.CauseProto;
import io.selvedge.wire.proto.DriftHealedProto;
import io.selvedge.wire.proto.FaultProto;
import io.selvedge.wire.proto.GapProto;
import io.selvedge.wire.proto.HlcProto;
import io.selvedge.wire.proto.InventoryProto;
import io.selvedge.wire.proto.PlanChangedProto;
import io.selvedge.wire.proto.RecordRefusedProto;
import io.selvedge.wire.proto.ReportedProto;
import io.selvedge.wire.proto.StartedProto;
import io.selvedge.wire.proto.TunnelProto;
import java.time.Instant;
import java.util.List;

/** Encodes and decodes reports in the format used on disk and on the wire. */
public final class ReportCodec {
    // The wire number of a constant is its ordinal plus 1, so new constants must be appended.
    private static final List<Report.Stage> STAGES = List.of(Report.Stage.values());
    private static final List<Report.Way> PATHS = List.of(Report.Way.values());
    private static final List<Report.Gap.LossCause> GAP_REASONS =
            List.of(Report.Gap.LossCause.values());

    private ReportCodec() {}

    public static Bytes encode(TimestampedReport reported) {
        if (reported.report() instanceof Report.Unknown(var raw)) {
            return raw;
        }
        return Bytes.of(proto(reported).toByteArray());
    }

    /**
     * Decodes a report. A type unknown to this version becomes {@link Report.Unknown}, which is
     * forwarded unchanged.
     */
    public static TimestampedReport decode(Bytes bytes) throws MalformedRecord {
        try {
            var proto = ReportedProto.parseFrom(bytes.toArray());
            return new TimestampedReport(
                    WireFields.checked("reported.at", () -> Instant.ofEpochMilli(proto.getAt())),
                    hlc("reported.hlc", proto.getHlc()),
                    report(proto, bytes));
        } catch (InvalidProtocolBufferException notProtobuf) {
            throw new MalformedRecord("reported", String.valueOf(notProtobuf.getMessage()));
        }
    }

    private static ReportedProto proto(TimestampedReport reported) {
        var proto =
                ReportedProto.newBuilder()
                        .setAt(reported.at().toEpochMilli())
                        .setHlc(hlc(reported.hlc()));
        switch (reported.report()) {
            case Report.Started(var cause) ->
                    proto.setStarted(StartedProto.newBuilder().setCause(cause(cause)));
            case Report.PlanChanged(int added, int removed, var cause) ->
                    proto.setPlanChanged(
                            PlanChangedProto.newBuilder()
                                    .setAdded(added)
                                    .setRemoved(removed)
                                    .setCause(cause(cause)));
            case Report.Tunnel(var peer, var stage, var path, var cause) ->
                    proto.setTunnel(
                            TunnelProto.newBuilder()
                                    .setPeer(peer.toString())
                                    .setStage(STAGES.indexOf(stage) + 1)
                                    .setWay(PATHS.indexOf(path) + 1)
                                    .setCause(cause(cause)));
            case Report.Inventory(var after, var peers, boolean open) ->
                    proto.setInventory(
                            InventoryProto.newBuilder()
                                    .setAfter(after == null ? "" : after.toString())
                                    .addAllPeers(peers.stream().map(Subject::toString).toList())
                                    .setOpen(open));
            case Report.RecordRefused(var from, int times, var cause) ->
                    proto.setRecordRefused(
                            RecordRefusedProto.newBuilder()
                                    .setFrom(from)
                                    .setTimes(times)
                                    .setCause(cause(cause)));
            case Report.DriftHealed(var driver, int operations, var cause) ->
                    proto.setDriftHealed(
                            DriftHealedProto.newBuilder()
                                    .setDriver(driver)
                                    .setOperations(operations)
                                    .setCause(cause(cause)));
            case Report.Fault(var part, boolean resolved, var cause) ->
                    proto.setFault(
                            FaultProto.newBuilder()
                                    .setPart(part)
                                    .setResolved(resolved)
                                    .setCause(cause(cause)));
            case Report.Gap(var reason, long numbers, var since) ->
                    proto.setGap(
                            GapProto.newBuilder()
                                    .setWhy(GAP_REASONS.indexOf(reason) + 1)
                                    .setNumbers(numbers)
                                    .setSince(hlc(since)));
            case Report.Unknown _ ->
                    throw new AssertionError("unknown reports are already encoded");
        }
        return proto.build();
    }

    private static Report report(ReportedProto proto, Bytes raw) throws MalformedRecord {
        return switch (proto.getReportCase()) {
            case STARTED -> new Report.Started(cause(proto.getStarted().getCause()));
            case PLAN_CHANGED -> planChanged(proto.getPlanChanged());
            case TUNNEL -> tunnel(proto.getTunnel(), raw);
            case INVENTORY -> inventory(proto.getInventory());
            case RECORD_REFUSED -> recordRefused(proto.getRecordRefused());
            case DRIFT_HEALED -> driftHealed(proto.getDriftHealed());
            case GAP -> gap(proto.getGap());
            case FAULT -> fault(proto.getFault());
            case REPORT_NOT_SET -> new Report.Unknown(raw);
        };
    }

    private static Report planChanged(PlanChangedProto proto) throws MalformedRecord {
        return new Report.PlanChanged(
                WireFields.number("added", proto.getAdded(), 0, Integer.MAX_VALUE),
                WireFields.number("removed", proto.getRemoved(), 0, Integer.MAX_VALUE),
                cause(proto.getCause()));
    }

    /**
     * Decodes a tunnel report. A stage or path from a newer version yields {@link Report.Unknown},
     * so that it is not mistaken for a known value.
     */
    private static Report tunnel(TunnelProto proto, Bytes raw) throws MalformedRecord {
        boolean known =
                WireFields.number("stage", proto.getStage(), 1, Integer.MAX_VALUE) <= STAGES.size()
                        && WireFields.number("way", proto.getWay(), 1, Integer.MAX_VALUE)
                                <= PATHS.size();
        return known
                ? new Report.Tunnel(
                        WireFields.subject("peer", proto.getPeer()),
                        STAGES.get(proto.getStage() - 1),
                        PATHS.get(proto.getWay() - 1),
                        cause(proto.getCause()))
                : new Report.Unknown(raw);
    }

    private static Report inventory(InventoryProto proto) throws MalformedRecord {
        var after =
                proto.getAfter().isEmpty() ? null : WireFields.subject("after", proto.getAfter());
        var peers = WireFields.set("peers", proto.getPeersList(), WireFields::subject);
        return WireFields.checked(
                "inventory", () -> new Report.Inventory(after, peers, proto.getOpen()));
    }

    private static Report recordRefused(RecordRefusedProto proto) throws MalformedRecord {
        var cause = cause(proto.getCause());
        return WireFields.checked(
                "record_refused",
                () -> new Report.RecordRefused(proto.getFrom(), proto.getTimes(), cause));
    }

    private static Report driftHealed(DriftHealedProto proto) throws MalformedRecord {
        var cause = cause(proto.getCause());
        return WireFields.checked(
                "drift_healed",
                () -> new Report.DriftHealed(proto.getDriver(), proto.getOperations(), cause));
    }

    private static Report fault(FaultProto proto) throws MalformedRecord {
        var cause = cause(proto.getCause());
        return WireFields.checked(
                "fault", () -> new Report.Fault(proto.getPart(), proto.getResolved(), cause));
    }

    private static Report gap(GapProto proto) throws MalformedRecord {
        int reason = WireFields.number("gap.why", proto.getWhy(), 1, GAP_REASONS.size());
        var since = hlc("gap.since", proto.getSince());
        return WireFields.checked(
                "gap",
                () -> new Report.Gap(GAP_REASONS.get(reason - 1), proto.getNumbers(), since));
    }

    private static CauseProto cause(ReportCause cause) {
        return CauseProto.newBuilder().setRule(cause.rule()).addAllRecords(cause.records()).build();
    }

    private static ReportCause cause(CauseProto proto) throws MalformedRecord {
        return WireFields.checked(
                "cause", () -> new ReportCause(proto.getRule(), proto.getRecordsList()));
    }

    static HlcProto hlc(HybridTimestamp hlc) {
        return HlcProto.newBuilder().setMillis(hlc.millis()).setCount(hlc.count()).build();
    }

    static HybridTimestamp hlc(String field, HlcProto proto) throws MalformedRecord {
        return WireFields.checked(
                field, () -> new HybridTimestamp(proto.getMillis(), proto.getCount()));
    }
}
