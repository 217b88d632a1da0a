// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How events, states and commands of entities are written down: JSON that people can read. {@link
 * io.selvedge.actors.serialization.JournalModule} is the way in.
 */
@NullMarked
package io.selvedge.actors.serialization;

import org.jspecify.annotations.NullMarked;
