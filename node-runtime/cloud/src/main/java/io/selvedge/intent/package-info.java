// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * What an operator wants, as single declarations with the places where they stand, and how a whole
 * intent is assembled from them, whatever they were read from. {@link
 * io.selvedge.intent.IntentAssembler} is the way in, {@link io.selvedge.intent.IntentSource} the
 * port of those who read. Pure.
 */
@NullMarked
package io.selvedge.intent;

import org.jspecify.annotations.NullMarked;
