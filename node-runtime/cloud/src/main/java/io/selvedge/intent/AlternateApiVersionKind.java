// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent;

import org.jspecify.annotations.Nullable;

/** A kind in an API version other than its preferred version. */
record AlternateApiVersionKind(
    String apiVersion,
    String kindName,
    String plural,
    boolean isNamespaced,
    @Nullable String namespace,
    @Nullable String selector)
    implements WatchedKubernetesKind {}
