// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Forms one Akka cluster from several cloud nodes, using Akka Management. The entry point is {@link
 * io.selvedge.bootstrap.AkkaClusterBootstrap}. This package never waits for the Kubernetes API
 * server and does not depend on the actors that run in the cluster.
 */
@NullMarked
package io.selvedge.bootstrap;

import org.jspecify.annotations.NullMarked;
