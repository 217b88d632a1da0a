// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How several cloud nodes become one Akka cluster (K5), by Akka Management. {@link
 * io.selvedge.bootstrap.Bootstrap} is the way in. Nothing here waits for an API server, and nothing
 * knows what lives in the cluster.
 */
@NullMarked
package io.selvedge.bootstrap;

import org.jspecify.annotations.NullMarked;
