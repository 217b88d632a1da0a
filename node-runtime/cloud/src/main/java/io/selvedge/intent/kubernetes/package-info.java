// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Reads intent from the API server of a Kubernetes cluster. {@link
 * io.selvedge.intent.kubernetes.KubernetesIntentSource} is the entry point. {@link
 * io.selvedge.intent.kubernetes.IntentCache} applies list results and watch events to the cached
 * objects, and uses no connection or clock.
 */
@NullMarked
package io.selvedge.intent.kubernetes;

import org.jspecify.annotations.NullMarked;
