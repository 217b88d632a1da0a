// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/** The logic of an entity, together with the class of the commands that it accepts. */
public record EntityDefinition<C extends EntityCommand, E, S>(
    EventSourcedEntity<C, E, S> entity, Class<C> commands) {}
