// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Writes GlobalService objects, derived Services and their EndpointSlices to Kubernetes. */
@NullMarked
package io.selvedge.kube.imports;

import org.jspecify.annotations.NullMarked;
