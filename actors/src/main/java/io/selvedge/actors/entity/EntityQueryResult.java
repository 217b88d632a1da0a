// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

/** An entity's reply to a {@link EntityQuery}. */
public interface EntityQueryResult {}
