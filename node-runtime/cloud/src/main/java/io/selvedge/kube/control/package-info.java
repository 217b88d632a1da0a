// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The loop and the writers that all controllers of Kubernetes objects share. */
@NullMarked
package io.selvedge.kube.control;

import org.jspecify.annotations.NullMarked;
