// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * A signed record: its bytes, who signed it, and whether that is true. {@link
 * io.selvedge.replication.record.SignedRecord} is the way in. Knows nothing of who is to be
 * believed. Pure.
 */
@NullMarked
package io.selvedge.replication.record;

import org.jspecify.annotations.NullMarked;
