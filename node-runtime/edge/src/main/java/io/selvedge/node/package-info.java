// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The node agent's top level. It wires together the configuration, the identity, the agent's
 * actors, the drivers and the Akka cluster, and answers diagnostic queries. {@link
 * io.selvedge.node.NodeAgent} is the entry point.
 */
@NullMarked
package io.selvedge.node;

import org.jspecify.annotations.NullMarked;
