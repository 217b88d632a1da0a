// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * A node's persistent storage for its records and for the version numbers that it must never reuse.
 *
 * <p>Every write is durable before the call returns, and a crash never leaves an unreadable file.
 * {@link io.selvedge.node.store.FileRecordStore} is the entry point. The files are stored on a
 * {@link io.selvedge.disk.FileStorage}, which is either a directory or an in-memory simulation with
 * the same failure modes.
 */
@NullMarked
package io.selvedge.node.store;

import org.jspecify.annotations.NullMarked;
