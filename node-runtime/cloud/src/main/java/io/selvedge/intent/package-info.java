// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Models the intent, which is the desired state that an operator declares. Each declaration records
 * its source location. {@link io.selvedge.intent.IntentAssembler} combines the declarations into
 * one intent, and {@link io.selvedge.intent.IntentSource} is the interface that readers of
 * declarations implement. This package performs no I/O.
 */
@NullMarked
package io.selvedge.intent;

import org.jspecify.annotations.NullMarked;
