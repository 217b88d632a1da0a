// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Publishes the state of the fabric on Kubernetes objects, as status conditions and Events. The
 * entry point is {@link io.selvedge.kube.status.KubeStatusWriter}.
 *
 * <p>{@link io.selvedge.kube.status.KubeStatusConditionCalculator} computes the conditions of an
 * object, and {@link io.selvedge.kube.status.StatusDebouncer} decides when to write them. Neither
 * uses a connection or a clock.
 */
@NullMarked
package io.selvedge.kube.status;

import org.jspecify.annotations.NullMarked;
