// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.EventMapper.said;

import io.selvedge.actors.audit.EventMapper.Told;
import io.selvedge.actors.command.ReportOrigin;
import io.selvedge.actors.entity.EntityId;
import io.selvedge.actors.tunnel.TunnelEvent;
import io.selvedge.model.Report.Stage;
import io.selvedge.model.Report.Way;
import java.util.stream.Stream;

/**
 * Converts the events of a Tunnel entity to audit events.
 */
final class TunnelEventMapper {
    private TunnelEventMapper() {}

    static EventMapper read(EntityId tunnel, TunnelEvent event) {
        var account = event.account();
        return switch (event) {
            case TunnelEvent.Planned _ -> told(Stage.PLANNED, account, TunnelHealth.PLANNED);
            case TunnelEvent.Established _ ->
                    told(Stage.ESTABLISHED, account, TunnelHealth.ESTABLISHED);
            case TunnelEvent.Relayed _ -> told(Stage.RELAYED, account, TunnelHealth.RELAYED);
            case TunnelEvent.Lost _ -> told(Stage.LOST, account, TunnelHealth.LOST);
            // The tunnel switches from one direct path to another and remains established.
            case TunnelEvent.Moved _ -> told(Stage.MOVED, account, TunnelHealth.ESTABLISHED);
            case TunnelEvent.Rekeyed _ -> told(Stage.REKEYED, account);
            case TunnelEvent.Refused _ -> told(Stage.REFUSED, account, TunnelHealth.REFUSED);
            // A tunnel needs both nodes, and the other node may never report again, so clear both
            // ends.
            case TunnelEvent.Removed _ ->
                    told(Stage.REMOVED, account)
                            .standing(
                                    Stream.of(tunnel.id().split("\\|", 2))
                                            .map(end -> new FactChange(end, null))
                                            .toArray(FactChange[]::new));
        };
    }

    static String says(Stage stage, Way way) {
        return switch (stage) {
            case PLANNED -> "tunnel planned";
            case ESTABLISHED -> "tunnel established: " + says(way);
            case RELAYED -> "tunnel traffic goes through a relay";
            case LOST -> "tunnel down: no working path";
            case MOVED -> "tunnel path changed: " + says(way);
            case REKEYED -> "tunnel rekeyed";
            case REFUSED -> "tunnel rejected by one of its nodes";
            case REMOVED -> "tunnel no longer planned";
        };
    }

    private static String says(Way way) {
        return switch (way) {
            case DIRECT -> "direct";
            case LAN -> "on the LAN";
            case RELAY -> "by a relay";
            case NONE -> "";
        };
    }

    private static EventMapper told(Stage stage, ReportOrigin account, TunnelHealth health) {
        var fact = new Fact.TunnelEnd(end(account), health, says(account.way()));
        return told(stage, account)
                .standing(new FactChange(end(account), fact, account.cause().wasFound()));
    }

    private static EventMapper told(Stage stage, ReportOrigin account) {
        return said(says(stage, account.way()))
                .because(account.cause())
                .told(new Told(end(account), account.at(), account.hlc(), account.receivedAt()));
    }

    private static String end(ReportOrigin account) {
        return account.reporter().toString();
    }
}
