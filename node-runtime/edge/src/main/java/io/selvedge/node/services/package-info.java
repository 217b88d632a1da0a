// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Runs Kubernetes service load balancing in the node agent. It maintains the service rules on the
 * host and publishes which pods run on this node.
 */
@NullMarked
package io.selvedge.node.services;

import org.jspecify.annotations.NullMarked;
