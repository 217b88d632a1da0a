// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Failover tests that run three cloud nodes as separate processes under load, and kill, partition
 * and freeze them in turn. Start reading at {@link
 * io.selvedge.actors.failover.AuthorityFailoverIT}.
 */
@NullMarked
package io.selvedge.actors.failover;

import org.jspecify.annotations.NullMarked;
