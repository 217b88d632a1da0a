// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.intent.kubernetes;

import io.selvedge.intent.Declared;

/**
 * An object as the API server has it.
 *
 * @param version grows with each change of any object
 * @param declared what it says, read as a manifest is
 * @param confirmed the removal that somebody confirms by it; empty for none
 */
record CachedObject(String name, long version, Declared.Whole declared, String confirmed) {}
