// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The file format of authority journal backups: human-readable JSON lines in journal order,
 * protected by a checksum. This package does not access a database; {@link
 * io.selvedge.actors.persistence.JournalBackups} exports and imports the rows.
 */
@NullMarked
package io.selvedge.actors.backup;

import org.jspecify.annotations.NullMarked;
