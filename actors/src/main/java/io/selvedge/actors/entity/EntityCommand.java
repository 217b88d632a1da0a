// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/**
 * A command for one of the authority's entities. Each entity kind defines its commands in a sealed
 * subinterface.
 */
public interface EntityCommand {
  EntityKind kind();
}
