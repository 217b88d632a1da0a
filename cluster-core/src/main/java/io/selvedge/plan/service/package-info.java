// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * From services, and from what a node knows of its peers, to where each connection goes. {@link
 * io.selvedge.plan.service.EndpointSelector} decides for one port, and {@link
 * io.selvedge.plan.service.FrontendTable} finds what a change touches.
 */
@NullMarked
package io.selvedge.plan.service;

import org.jspecify.annotations.NullMarked;
