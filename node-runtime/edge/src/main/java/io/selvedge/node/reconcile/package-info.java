// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The reconciler, which applies plans to the host: it reads the actual state through the drivers
 * and applies only the difference. {@link io.selvedge.node.reconcile.HostReconcileActor} is the
 * entry point.
 */
@NullMarked
package io.selvedge.node.reconcile;

import org.jspecify.annotations.NullMarked;
