// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Derives from the state of a node's tunnels when to join or reconnect to the Akka cluster. */
@NullMarked
package io.selvedge.node.cluster;

import org.jspecify.annotations.NullMarked;
