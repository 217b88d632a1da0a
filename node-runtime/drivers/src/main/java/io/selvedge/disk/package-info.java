// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Crash-safe file access. {@link io.selvedge.disk.AtomicFile} replaces single files atomically.
 * {@link io.selvedge.disk.FileStorage} abstracts a storage directory and has an in-memory
 * implementation that simulates data loss.
 */
@NullMarked
package io.selvedge.disk;

import org.jspecify.annotations.NullMarked;
