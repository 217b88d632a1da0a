// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Decides which backends receive the connections to each Kubernetes Service, based on the Services
 * and on the health and latency of the node's peers. {@link
 * io.selvedge.plan.service.ServiceEndpointSelector} selects the endpoints for one port, and {@link
 * io.selvedge.plan.service.ServiceFrontendPlanner} finds the frontends that a change affects.
 */
@NullMarked
package io.selvedge.plan.service;

import org.jspecify.annotations.NullMarked;
