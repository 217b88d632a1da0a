// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.audit.AuditEventMapper.ReporterAndTimestamps;
import io.selvedge.actors.command.TunnelEvent;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.model.EnumNames;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;
import java.util.stream.Stream;

/** Converts the events of a Tunnel entity to audit events. */
final class TunnelAuditEventMapper {
  private TunnelAuditEventMapper() {}

  static AuditEventMapper read(EntityId tunnel, TunnelEvent event) {
    var from = event.origin();
    var origin =
        new ReporterAndTimestamps(
            from.reporter().toString(), from.at(), from.hlc(), from.receivedAt());
    return switch (event) {
      case TunnelEvent.StageChanged it ->
          summarize(describe(it.stage(), it.pathKind()))
              .asEvent(EnumNames.lower(it.stage()))
              .because(it.cause())
              .reportedBy(origin)
              .withChanges(changes(tunnel, it, origin.reporter()));
      case TunnelEvent.HealthChanged(var change, _) ->
          summarize(describe(change.level()))
              .asEvent(change.level().toString())
              .becauseOf(change, origin)
              .withChanges(AuditFactChange.ofHealth(origin.reporter(), change));
    };
  }

  static String describe(HealthChange.Level health) {
    return switch (health) {
      case HEALTHY -> "tunnel healthy: pod traffic passes";
      case DEGRADED -> "tunnel degraded: only some pod traffic passes";
      case DOWN -> "tunnel down: no pod traffic passes";
      case UNKNOWN -> "tunnel health unknown";
    };
  }

  private static AuditFactChange[] changes(
      EntityId tunnel, TunnelEvent.StageChanged event, String reporter) {
    if (event.stage() == TunnelStage.REMOVED) {
      // A tunnel needs both nodes, and the other node may never report again, so clear both
      // ends.
      return Stream.concat(
              Stream.of(tunnel.id().split("\\|", 2)),
              Stream.of(AuditFactChange.healthPart(reporter)))
          .map(part -> new AuditFactChange(part, null))
          .toArray(AuditFactChange[]::new);
    }
    var state =
        switch (event.stage()) {
          case PLANNED -> TunnelHealth.PLANNED;
          case ESTABLISHED, MOVED -> TunnelHealth.ESTABLISHED;
          case RELAYED -> TunnelHealth.RELAYED;
          case LOST -> TunnelHealth.LOST;
          case REFUSED -> TunnelHealth.REFUSED;
          case REKEYED, REMOVED -> null;
        };
    if (state == null) {
      return new AuditFactChange[0];
    }
    var fact =
        new AuditedStateFact.ReportedTunnelState(
            reporter, state, describe(event.pathKind()), false);
    return new AuditFactChange[] {new AuditFactChange(reporter, fact, event.cause().preexisting())};
  }

  static String describe(TunnelStage stage, PathKind path) {
    return switch (stage) {
      case PLANNED -> "tunnel planned";
      case ESTABLISHED -> "tunnel established: " + describe(path);
      case RELAYED -> "tunnel traffic goes through a relay";
      case LOST -> "tunnel down: no working path";
      case MOVED -> "tunnel path changed: " + describe(path);
      case REKEYED -> "tunnel rekeyed";
      case REFUSED -> "tunnel rejected by one of its nodes";
      case REMOVED -> "tunnel no longer planned";
    };
  }

  private static String describe(PathKind path) {
    return switch (path) {
      case DIRECT -> "direct";
      case LAN -> FabricStatus.TunnelEnd.ON_LAN;
      case RELAY -> "by a relay";
      case NONE -> "";
    };
  }
}
