// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.tunnel;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.selvedge.actors.command.ReportOrigin;

/**
 * A journaled change in a tunnel's state, as reported by one of its two nodes. Class and field
 * names are stored in the journal, so subtypes and fields may be added but never renamed or
 * removed.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "event")
@JsonSubTypes({
    @JsonSubTypes.Type(name = "planned", value = TunnelEvent.Planned.class),
    @JsonSubTypes.Type(name = "established", value = TunnelEvent.Established.class),
    @JsonSubTypes.Type(name = "relayed", value = TunnelEvent.Relayed.class),
    @JsonSubTypes.Type(name = "lost", value = TunnelEvent.Lost.class),
    @JsonSubTypes.Type(name = "moved", value = TunnelEvent.Moved.class),
    @JsonSubTypes.Type(name = "rekeyed", value = TunnelEvent.Rekeyed.class),
    @JsonSubTypes.Type(name = "refused", value = TunnelEvent.Refused.class),
    @JsonSubTypes.Type(name = "removed", value = TunnelEvent.Removed.class)
})
public sealed interface TunnelEvent {
    /** Returns the reporting node, the cause and the timestamps of the event. */
    ReportOrigin account();

    /** A node added the tunnel to its desired state. */
    record Planned(ReportOrigin account) implements TunnelEvent {}

    /** The tunnel was established directly between its two nodes. */
    record Established(ReportOrigin account) implements TunnelEvent {}

    /** The tunnel's traffic switched to a relay. */
    record Relayed(ReportOrigin account) implements TunnelEvent {}

    /** The tunnel went down, because neither a direct path nor a relay works. */
    record Lost(ReportOrigin account) implements TunnelEvent {}

    /** The tunnel switched to another path, or one of its nodes changed its address. */
    record Moved(ReportOrigin account) implements TunnelEvent {}

    /** The tunnel's IPsec keys were replaced. */
    record Rekeyed(ReportOrigin account) implements TunnelEvent {}

    /** One of the two nodes rejected the tunnel. */
    record Refused(ReportOrigin account) implements TunnelEvent {}

    /** A node removed the tunnel from its desired state. */
    record Removed(ReportOrigin account) implements TunnelEvent {}
}
