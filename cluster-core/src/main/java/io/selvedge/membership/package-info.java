// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Runs the actor system {@code selvedge}, which joins one multi-data-center Akka cluster over TLS
 * on fabric addresses. The actor system may stop and restart at any time, so code that applies
 * records to the kernel must never wait for it. The entry point is {@link
 * io.selvedge.membership.AkkaClusterManager}.
 */
@NullMarked
package io.selvedge.membership;

import org.jspecify.annotations.NullMarked;
