// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The entities of Services ({@link io.selvedge.actors.resource.ServiceEntity}) and Communities
 * ({@link io.selvedge.actors.resource.CommunityEntity}). Both use the same commands, events and
 * states. This package uses no Akka, clock, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.resource;

import org.jspecify.annotations.NullMarked;
