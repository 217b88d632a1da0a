// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Confines the JSON library with which accepted manifests are stored. */
@NullMarked
package io.selvedge.intent.json;

import org.jspecify.annotations.NullMarked;
