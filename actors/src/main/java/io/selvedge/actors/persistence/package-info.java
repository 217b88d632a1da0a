// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The database of the authority's event journal (an H2 file or PostgreSQL), including its schema
 * and locking. Only cloud nodes load these classes. Start with {@link
 * io.selvedge.actors.persistence.JournalDatabase}.
 */
@NullMarked
package io.selvedge.actors.persistence;

import org.jspecify.annotations.NullMarked;
