// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The Akka actors that run the authority's entities, and the clients that send them commands.
 * {@link io.selvedge.actors.behavior.EntityBehavior} runs one entity. {@link
 * io.selvedge.actors.behavior.ShardedEntityClient} distributes all entities across the cloud nodes,
 * and {@link io.selvedge.actors.behavior.LocalEntityClient} runs them in a single process. {@link
 * io.selvedge.actors.behavior.IntentReconciler} sends the desired state to the entities in either
 * setup.
 */
@NullMarked
package io.selvedge.actors.behavior;

import org.jspecify.annotations.NullMarked;
