// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.IntentSourceReadResult;

/**
 * A Kubernetes object as received from the API server.
 *
 * @param version the object's resource version, which increases with every change to any object
 * @param declared the object's content, parsed like a manifest
 * @param confirmation the value of the {@code selvedge.io/confirm-removal} annotation; empty if it
 *     is absent
 */
public record CachedKubernetesObject(
    String name, long version, IntentSourceReadResult.Snapshot declared, String confirmation) {}
