// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What the operator wants of a Kubernetes cluster (K2), and the writes that lead there: pure
 * functions of what it is told.
 */
@NullMarked
package io.selvedge.kube.model;

import org.jspecify.annotations.NullMarked;
