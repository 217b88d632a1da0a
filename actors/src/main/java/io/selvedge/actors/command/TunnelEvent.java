// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

import io.selvedge.model.AuditEventCause;
import io.selvedge.model.HealthChange;
import io.selvedge.model.Report.PathKind;
import io.selvedge.model.Report.TunnelStage;

/** A change of a tunnel, as reported by one of its two nodes and journaled by its Tunnel entity. */
public sealed interface TunnelEvent {
  TunnelReportMetadata origin();

  /**
   * The tunnel entered another stage of its lifecycle.
   *
   * @param pathKind the path that packets take after the change
   */
  record StageChanged(
      TunnelStage stage, PathKind pathKind, AuditEventCause cause, TunnelReportMetadata origin)
      implements TunnelEvent {}

  /** The health of the tunnel changed. */
  record HealthChanged(HealthChange change, TunnelReportMetadata origin) implements TunnelEvent {}
}
