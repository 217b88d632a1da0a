// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/**
 * Discovers the pods that run on this host by querying the container runtime, the kubelet, or the
 * CNI results on disk. It never uses the Kubernetes API server or a cache of it.
 */
@NullMarked
package io.selvedge.driver.pods;

import org.jspecify.annotations.NullMarked;
