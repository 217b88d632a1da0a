// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.site;

import io.selvedge.actors.entity.EntityCommand;
import io.selvedge.actors.entity.EntityKind;
import java.time.Instant;
import java.util.List;

/** A command for the Site entity. */
public sealed interface SiteCommand extends EntityCommand {
  @Override
  default EntityKind kind() {
    return EntityKind.SITE;
  }

  /** Reports the status of some nodes. The fields are those of {@link SiteEvent.Changed}. */
  record Observe(SiteEvent.Status status, List<String> nodes, boolean wholeSite, Instant since)
      implements SiteCommand {}
}
