// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Runs the authority's entities with Akka Cluster Sharding. Each entity runs on exactly one cloud
 * node and moves to another if that node fails. Start with {@link
 * io.selvedge.actors.sharding.AuthoritySharding}.
 */
@NullMarked
package io.selvedge.actors.sharding;

import org.jspecify.annotations.NullMarked;
