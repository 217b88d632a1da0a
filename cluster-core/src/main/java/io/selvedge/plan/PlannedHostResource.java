// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.plan;

/** A resource that the host should have, with the reason why it is planned. */
public record PlannedHostResource<R extends HostNetworkResource>(
    R resource, PlanEntryExplanation reason) {}
