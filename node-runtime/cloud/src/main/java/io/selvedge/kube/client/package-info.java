// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Access to the Kubernetes API server. {@link io.selvedge.kube.client.KubeApiClient} lists, watches
 * and writes objects, and {@link io.selvedge.kube.client.KubeApiConnectionConfig} provides its
 * credentials and timeouts.
 */
@NullMarked
package io.selvedge.kube.client;

import org.jspecify.annotations.NullMarked;
