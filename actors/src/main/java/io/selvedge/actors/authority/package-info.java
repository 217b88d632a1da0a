// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Routes an intent (the desired state of the fabric) to the entities that implement it. {@link
 * io.selvedge.actors.authority.IntentToCommandsTranslator} is the entry point, and {@link
 * io.selvedge.actors.authority.InMemoryAuthority} runs all entities in one thread. This package
 * does not use Akka, clocks or I/O, and callers supply all random numbers.
 */
@NullMarked
package io.selvedge.actors.authority;

import org.jspecify.annotations.NullMarked;
