// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.wire;

import static io.selvedge.wire.ProtobufFieldConverter.checked;
import static io.selvedge.wire.ProtobufFieldConverter.number;
import static io.selvedge.wire.ProtobufFieldConverter.parsed;
import static io.selvedge.wire.ProtobufFieldConverter.positive;
import static io.selvedge.wire.ProtobufFieldConverter.set;
import static io.selvedge.wire.ProtobufFieldConverter.subject;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.Bytes;
import io.selvedge.model.HealthChange;
import io.selvedge.model.HybridTimestamp;
import io.selvedge.model.Report;
import io.selvedge.model.TextFormatting;
import io.selvedge.model.TimestampedAuditReport;
import io.selvedge.wire.proto.CauseProto;
import io.selvedge.wire.proto.DriftRepairedProto;
import io.selvedge.wire.proto.FaultProto;
import io.selvedge.wire.proto.GapProto;
import io.selvedge.wire.proto.HealthProto;
import io.selvedge.wire.proto.HlcProto;
import io.selvedge.wire.proto.InventoryProto;
import io.selvedge.wire.proto.PlanChangedProto;
import io.selvedge.wire.proto.RecordRejectedProto;
import io.selvedge.wire.proto.StartedProto;
import io.selvedge.wire.proto.TimestampedReportProto;
import io.selvedge.wire.proto.TunnelProto;
import java.time.Instant;
import java.util.List;
import java.util.Objects;

/** Encodes and decodes reports in the format used on disk and on the wire. */
public final class ReportCodec {
  // The wire number of a constant is its ordinal plus 1, so new constants must be appended.
  private static final List<Report.TunnelStage> STAGES = List.of(Report.TunnelStage.values());
  private static final List<Report.PathKind> PATHS = List.of(Report.PathKind.values());
  private static final List<Report.LostReportsPlaceholder.LossCause> GAP_REASONS =
      List.of(Report.LostReportsPlaceholder.LossCause.values());
  private static final List<HealthChange.Level> LEVELS = List.of(HealthChange.Level.values());

  private ReportCodec() {}

  public static Bytes encode(TimestampedAuditReport reported) {
    if (reported.report() instanceof Report.Unknown(var raw)) {
      return raw;
    }
    return Bytes.of(proto(reported).toByteArray());
  }

  /**
   * Decodes a report. A type unknown to this version becomes {@link Report.Unknown}, which is
   * forwarded unchanged.
   */
  public static TimestampedAuditReport decode(Bytes bytes) throws MalformedRecordException {
    var proto = parsed("reported", TimestampedReportProto.parser(), bytes.toArray());
    return new TimestampedAuditReport(
        checked("reported.at", () -> Instant.ofEpochMilli(proto.getAt())),
        hlc("reported.hlc", proto.getHlc()),
        report(proto, bytes));
  }

  private static TimestampedReportProto proto(TimestampedAuditReport reported) {
    var proto =
        TimestampedReportProto.newBuilder()
            .setAt(reported.at().toEpochMilli())
            .setHlc(hlc(reported.hlc()));
    switch (reported.report()) {
      case Report.Started(var version, var cause) ->
          proto.setStarted(StartedProto.newBuilder().setVersion(version).setCause(cause(cause)));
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
                  .setPathKind(PATHS.indexOf(path) + 1)
                  .setCause(cause(cause)));
      case Report.PlannedPeerRange(var after, var peers, boolean open) ->
          proto.setInventory(
              InventoryProto.newBuilder()
                  .setAfter(after == null ? "" : after.toString())
                  .addAllPeers(TextFormatting.of(peers))
                  .setOpen(open));
      case Report.RecordRejected(var from, int times, var cause) ->
          proto.setRecordRejected(
              RecordRejectedProto.newBuilder()
                  .setFrom(from)
                  .setTimes(times)
                  .setCause(cause(cause)));
      case Report.DriftRepaired(var driver, int operations, var cause) ->
          proto.setDriftRepaired(
              DriftRepairedProto.newBuilder()
                  .setDriver(driver)
                  .setOperations(operations)
                  .setCause(cause(cause)));
      case Report.Fault(var part, boolean resolved, var cause) ->
          proto.setFault(
              FaultProto.newBuilder()
                  .setComponent(part)
                  .setResolved(resolved)
                  .setCause(cause(cause)));
      case Report.LostReportsPlaceholder(var reason, long numbers, var since) ->
          proto.setGap(
              GapProto.newBuilder()
                  .setReason(GAP_REASONS.indexOf(reason) + 1)
                  .setNumbers(numbers)
                  .setSince(hlc(since)));
      case Report.Health(var peer, var change) ->
          proto.setHealth(
              HealthProto.newBuilder()
                  .setPeer(Objects.toString(peer, ""))
                  .setLevel(LEVELS.indexOf(change.level()) + 1)
                  .setAgeMillis(change.ageMillis())
                  .setCause(change.cause()));
      case Report.Unknown _ -> throw new AssertionError("unknown reports are already encoded");
    }
    return proto.build();
  }

  private static Report report(TimestampedReportProto proto, Bytes raw)
      throws MalformedRecordException {
    return switch (proto.getReportCase()) {
      case STARTED ->
          new Report.Started(proto.getStarted().getVersion(), cause(proto.getStarted().getCause()));
      case PLAN_CHANGED -> planChanged(proto.getPlanChanged());
      case TUNNEL -> tunnel(proto.getTunnel(), raw);
      case INVENTORY -> inventory(proto.getInventory());
      case RECORD_REJECTED -> recordRejected(proto.getRecordRejected());
      case DRIFT_REPAIRED -> driftRepaired(proto.getDriftRepaired());
      case GAP -> gap(proto.getGap());
      case FAULT -> fault(proto.getFault());
      case HEALTH -> health(proto.getHealth(), raw);
      case REPORT_NOT_SET -> new Report.Unknown(raw);
    };
  }

  private static Report planChanged(PlanChangedProto proto) throws MalformedRecordException {
    return new Report.PlanChanged(
        number("added", proto.getAdded(), 0, Integer.MAX_VALUE),
        number("removed", proto.getRemoved(), 0, Integer.MAX_VALUE),
        cause(proto.getCause()));
  }

  /**
   * Decodes a tunnel report. A stage or path from a newer version yields {@link Report.Unknown}, so
   * that it is not mistaken for a known value.
   */
  private static Report tunnel(TunnelProto proto, Bytes raw) throws MalformedRecordException {
    boolean known =
        positive("stage", proto.getStage()) <= STAGES.size()
            && positive("path_kind", proto.getPathKind()) <= PATHS.size();
    return known
        ? new Report.Tunnel(
            subject("peer", proto.getPeer()),
            STAGES.get(proto.getStage() - 1),
            PATHS.get(proto.getPathKind() - 1),
            cause(proto.getCause()))
        : new Report.Unknown(raw);
  }

  private static Report health(HealthProto proto, Bytes raw) throws MalformedRecordException {

    int level = positive("level", proto.getLevel());
    return level > LEVELS.size()
        ? new Report.Unknown(raw)
        : new Report.Health(
            proto.getPeer().isEmpty() ? null : subject("peer", proto.getPeer()),
            new HealthChange(LEVELS.get(level - 1), proto.getAgeMillis(), proto.getCause()));
  }

  private static Report inventory(InventoryProto proto) throws MalformedRecordException {
    var after = proto.getAfter().isEmpty() ? null : subject("after", proto.getAfter());
    var peers = set("peers", proto.getPeersList(), ProtobufFieldConverter::subject);
    return checked("inventory", () -> new Report.PlannedPeerRange(after, peers, proto.getOpen()));
  }

  private static Report recordRejected(RecordRejectedProto proto) throws MalformedRecordException {
    var cause = cause(proto.getCause());
    return checked(
        "record_rejected",
        () -> new Report.RecordRejected(proto.getFrom(), proto.getTimes(), cause));
  }

  private static Report driftRepaired(DriftRepairedProto proto) throws MalformedRecordException {
    var cause = cause(proto.getCause());
    return checked(
        "drift_repaired",
        () -> new Report.DriftRepaired(proto.getDriver(), proto.getOperations(), cause));
  }

  private static Report fault(FaultProto proto) throws MalformedRecordException {
    var cause = cause(proto.getCause());
    return checked(
        "fault", () -> new Report.Fault(proto.getComponent(), proto.getResolved(), cause));
  }

  private static Report gap(GapProto proto) throws MalformedRecordException {
    int reason = number("gap.reason", proto.getReason(), 1, GAP_REASONS.size());
    var since = hlc("gap.since", proto.getSince());
    return checked(
        "gap",
        () ->
            new Report.LostReportsPlaceholder(
                GAP_REASONS.get(reason - 1), proto.getNumbers(), since));
  }

  private static CauseProto cause(AuditEventCause cause) {
    return CauseProto.newBuilder()
        .setRule(cause.rule())
        .addAllRecords(cause.records())
        .setPreexisting(cause.preexisting())
        .build();
  }

  private static AuditEventCause cause(CauseProto proto) throws MalformedRecordException {
    return checked(
        "cause",
        () -> new AuditEventCause(proto.getRule(), proto.getRecordsList(), proto.getPreexisting()));
  }

  static HlcProto hlc(HybridTimestamp hlc) {
    return HlcProto.newBuilder().setMillis(hlc.millis()).setCount(hlc.count()).build();
  }

  static HybridTimestamp hlc(String field, HlcProto proto) throws MalformedRecordException {
    return checked(field, () -> new HybridTimestamp(proto.getMillis(), proto.getCount()));
  }
}
