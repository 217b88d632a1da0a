// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The central control logic of a node. {@link io.selvedge.node.core.NodeAgentStateMachine} turns
 * events into actions for the node's components. The package uses no Akka, clock or I/O, so the
 * node agent and the simulator can both run it.
 */
@NullMarked
package io.selvedge.node.core;

import org.jspecify.annotations.NullMarked;
