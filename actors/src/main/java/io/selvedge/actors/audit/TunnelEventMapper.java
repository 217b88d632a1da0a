// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.audit.AuditEventMapper.Origin;
import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.tunnel.TunnelEvent;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Report.Way;
import io.selvedge.model.ReportCause;
import java.util.Objects;
import java.util.stream.Stream;

/** Converts the events of a Tunnel entity to audit events. */
final class TunnelEventMapper {
    private TunnelEventMapper() {}

    static AuditEventMapper read(EntityId tunnel, TunnelEvent event) {
        var path = readPath(tunnel, event);
        var origin = event.account();
        var change = HealthChange.of(origin.cause());
        if (change == null || event instanceof TunnelEvent.Removed) {
            return path;
        }
        var health = AuditFactChange.ofHealth(end(origin), change);
        if (change.ageMillis() == 0) {
            return path.because(ReportCause.of(ReportCause.found(change.cause())))
                    .withChanges(
                            Stream.concat(path.changes().stream(), Stream.of(health))
                                    .toArray(AuditFactChange[]::new));
        }
        return summarize(describe(change.level()))
                .asEvent(change.level().toString())
                .because(ReportCause.of(change.cause()))
                .reportedBy(Objects.requireNonNull(path.origin()).backdated(change))
                .withChanges(health);
    }

    static String describe(HealthChange.Level health) {
        return switch (health) {
            case HEALTHY -> "tunnel healthy: pod traffic passes";
            case DEGRADED -> "tunnel degraded: only some pod traffic passes";
            case DOWN -> "tunnel down: no pod traffic passes";
            case UNKNOWN -> "tunnel health unknown";
        };
    }

    private static AuditEventMapper readPath(EntityId tunnel, TunnelEvent event) {
        var origin = event.account();
        return switch (event) {
            case TunnelEvent.Planned _ -> reported(Stage.PLANNED, origin, TunnelHealth.PLANNED);
            case TunnelEvent.Established _ ->
                    reported(Stage.ESTABLISHED, origin, TunnelHealth.ESTABLISHED);
            case TunnelEvent.Relayed _ -> reported(Stage.RELAYED, origin, TunnelHealth.RELAYED);
            case TunnelEvent.Lost _ -> reported(Stage.LOST, origin, TunnelHealth.LOST);
            // The tunnel switches from one direct path to another and remains established.
            case TunnelEvent.Moved _ -> reported(Stage.MOVED, origin, TunnelHealth.ESTABLISHED);
            case TunnelEvent.Rekeyed _ -> reported(Stage.REKEYED, origin);
            case TunnelEvent.Refused _ -> reported(Stage.REFUSED, origin, TunnelHealth.REFUSED);
            // A tunnel needs both nodes, and the other node may never report again, so clear both
            // ends.
            case TunnelEvent.Removed _ ->
                    reported(Stage.REMOVED, origin)
                            .withChanges(
                                    Stream.concat(
                                                    Stream.of(tunnel.id().split("\\|", 2)),
                                                    Stream.of(
                                                            AuditFactChange.healthPart(
                                                                    end(origin))))
                                            .map(part -> new AuditFactChange(part, null))
                                            .toArray(AuditFactChange[]::new));
        };
    }

    static String describe(Stage stage, Way path) {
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

    private static String describe(Way path) {
        return switch (path) {
            case DIRECT -> "direct";
            case LAN -> "on the LAN";
            case RELAY -> "by a relay";
            case NONE -> "";
        };
    }

    private static AuditEventMapper reported(
            Stage stage, ReportOrigin origin, TunnelHealth health) {
        var fact = new AuditFact.TunnelEnd(end(origin), health, describe(origin.way()));
        return reported(stage, origin)
                .withChanges(new AuditFactChange(end(origin), fact, origin.cause().wasFound()));
    }

    private static AuditEventMapper reported(Stage stage, ReportOrigin origin) {
        return summarize(describe(stage, origin.way()))
                .because(origin.cause())
                .reportedBy(
                        new Origin(end(origin), origin.at(), origin.hlc(), origin.receivedAt()));
    }

    private static String end(ReportOrigin origin) {
        return origin.reporter().toString();
    }
}
