// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.site;

import io.selvedge.actors.entity.EntityCommandResult;
import io.selvedge.actors.entity.EventSourcedEntity;
import io.selvedge.actors.site.SiteEvent.Status;
import java.util.List;
import java.util.TreeSet;

/** The event-sourced entity that journals the start and the end of each outage of a site once. */
public final class SiteEntity implements EventSourcedEntity<SiteCommand, SiteEvent, SiteState> {
  @Override
  public SiteState empty() {
    return new SiteState(new TreeSet<>());
  }

  @Override
  public EntityCommandResult<SiteEvent> decide(SiteState state, SiteCommand command) {
    var observed = (SiteCommand.Observe) command;
    boolean offline = observed.status() == Status.OFFLINE;
    var changed =
        observed.nodes().stream()
            .filter(node -> state.offline().contains(node) != offline)
            .toList();
    var event =
        new SiteEvent.Changed(observed.status(), changed, observed.wholeSite(), observed.since());
    return new EntityCommandResult<>(
        changed.isEmpty() ? List.of() : List.of(event), List.of(), List.of());
  }

  @Override
  public SiteState evolve(SiteState state, SiteEvent event) {
    var change = (SiteEvent.Changed) event;
    var offline = new TreeSet<>(state.offline());
    change.nodes().forEach(change.status() == Status.OFFLINE ? offline::add : offline::remove);
    return new SiteState(offline);
  }
}
