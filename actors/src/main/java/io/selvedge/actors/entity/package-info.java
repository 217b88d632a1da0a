// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The types that all of the authority's event-sourced entities share. Start with {@link
 * io.selvedge.actors.entity.EventSourcedEntity}, the side-effect-free logic that an actor or a test
 * runs. This package does not use Akka, clocks, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.entity;

import org.jspecify.annotations.NullMarked;
