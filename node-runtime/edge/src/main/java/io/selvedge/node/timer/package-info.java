// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Schedules the periodic ticks of the node agent's actors. */
@NullMarked
package io.selvedge.node.timer;

import org.jspecify.annotations.NullMarked;
