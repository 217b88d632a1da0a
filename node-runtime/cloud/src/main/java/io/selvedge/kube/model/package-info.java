// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Computes the Kubernetes objects that the operator manages, and the API writes that bring a
 * cluster to that desired state. All logic consists of pure functions.
 */
@NullMarked
package io.selvedge.kube.model;

import org.jspecify.annotations.NullMarked;
