// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Reads intent from a directory of manifests. {@link
 * io.selvedge.intent.directory.DirectoryIntentSource} watches the directory for changes.
 */
@NullMarked
package io.selvedge.intent.directory;

import org.jspecify.annotations.NullMarked;
