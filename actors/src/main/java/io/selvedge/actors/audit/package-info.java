// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The read side of the authority's audit log. {@link io.selvedge.actors.audit.AuditTrail} answers
 * queries for an entity's history and for the fabric's status at a past time. {@link
 * io.selvedge.actors.audit.AuditProjections} fills the audit tables with the entries that {@link
 * io.selvedge.actors.audit.AuditEventMapper} derives from journaled events.
 */
@NullMarked
package io.selvedge.actors.audit;

import org.jspecify.annotations.NullMarked;
