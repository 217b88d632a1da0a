// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Applies changes to the authority's manifests. {@link io.selvedge.apply.ProposedManifestChange}
 * validates a change before anything is written. {@link io.selvedge.apply.ManifestRollout} writes
 * the change and waits until the nodes have applied it.
 */
@NullMarked
package io.selvedge.apply;

import org.jspecify.annotations.NullMarked;
