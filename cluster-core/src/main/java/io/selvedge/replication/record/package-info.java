// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Signs, parses and verifies records. Start with {@link
 * io.selvedge.replication.record.SignedRecord}. The package does not decide which writers are
 * trusted, and performs no I/O.
 */
@NullMarked
package io.selvedge.replication.record;

import org.jspecify.annotations.NullMarked;
