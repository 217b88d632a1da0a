// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Serializes the events, states and commands of entities as human-readable JSON. Start with {@link
 * io.selvedge.actors.serialization.JournalJacksonModule}.
 */
@NullMarked
package io.selvedge.actors.serialization;

import org.jspecify.annotations.NullMarked;
