// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * The shell of the name server: {@link io.selvedge.node.names.NameKeeper} says where it listens,
 * and tells the node how it fares.
 */
@NullMarked
package io.selvedge.node.names;

import org.jspecify.annotations.NullMarked;
