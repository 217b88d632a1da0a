// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Intent from the API server of a Kubernetes cluster. {@link
 * io.selvedge.intent.kubernetes.KubernetesIntentSource} is the way in. What news mean for what is
 * known is decided by {@link io.selvedge.intent.kubernetes.IntentCache} alone, without a connection
 * or a clock.
 */
@NullMarked
package io.selvedge.intent.kubernetes;

import org.jspecify.annotations.NullMarked;
