// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What the objects of a Kubernetes cluster say of the fabric, as conditions and Events. {@link
 * io.selvedge.kube.status.KubernetesStatus} is the way in. What is true of an object is told by
 * {@link io.selvedge.kube.status.StatusCalculator}, and when that is to be written by {@link
 * io.selvedge.kube.status.StatusDebouncer}, both without a connection or a clock.
 */
@NullMarked
package io.selvedge.kube.status;

import org.jspecify.annotations.NullMarked;
