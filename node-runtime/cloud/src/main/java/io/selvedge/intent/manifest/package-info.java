// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Reads and writes Kubernetes-style YAML manifests, whichever source provides them. {@link
 * io.selvedge.intent.manifest.ManifestReader} parses manifests into declarations. {@link
 * io.selvedge.intent.manifest.EffectiveIntentBuilder} stores the last valid version of each object
 * on disk and uses that version while the current version is invalid.
 */
@NullMarked
package io.selvedge.intent.manifest;

import org.jspecify.annotations.NullMarked;
