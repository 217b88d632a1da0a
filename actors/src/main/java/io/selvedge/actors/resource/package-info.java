// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The entities of records that people name, such as Communities and Services: one implementation
 * for all, {@link io.selvedge.actors.resource.ResourceEntity}, and what sets each kind apart, {@link
 * io.selvedge.actors.resource.NamedKind}. Knows no Akka, clock, I/O or randomness.
 */
@NullMarked
package io.selvedge.actors.resource;

import org.jspecify.annotations.NullMarked;
