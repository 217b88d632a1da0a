// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * A command together with the id of its target entity. The command may be lost, duplicated or
 * reordered in transit.
 */
public record CommandEnvelope(EntityId to, EntityCommand command) {
  public CommandEnvelope(String id, EntityCommand command) {
    this(new EntityId(command.kind(), id), command);
  }
}
