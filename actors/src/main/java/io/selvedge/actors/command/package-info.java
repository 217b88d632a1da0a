// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The commands that the authority's entities send to each other, with one sealed interface per
 * entity kind. Entities depend on this package instead of on each other. Start with {@link
 * io.selvedge.actors.command.FabricCommand} and {@link io.selvedge.actors.command.NodeCommand}.
 */
@NullMarked
package io.selvedge.actors.command;

import org.jspecify.annotations.NullMarked;
