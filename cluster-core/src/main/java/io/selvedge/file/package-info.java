// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Reads files safely. {@link io.selvedge.file.BoundedFileReader} reads a file up to a size limit.
 * {@link io.selvedge.file.SecretFile} creates files that only their owner can access, and rejects
 * secret files that other users can open.
 */
@NullMarked
package io.selvedge.file;

import org.jspecify.annotations.NullMarked;
