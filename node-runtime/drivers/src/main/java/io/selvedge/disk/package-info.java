// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Files that a crash leaves whole: {@link io.selvedge.disk.AtomicFile}, and {@link
 * io.selvedge.disk.Disk}, the port to a folder, with a twin in memory that loses what real disks
 * lose.
 */
@NullMarked
package io.selvedge.disk;

import org.jspecify.annotations.NullMarked;
