// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The operator's reconcile loop, which lists objects from the Kubernetes API server, writes the
 * differences and waits for the next change.
 */
@NullMarked
package io.selvedge.kube.resource;

import org.jspecify.annotations.NullMarked;
