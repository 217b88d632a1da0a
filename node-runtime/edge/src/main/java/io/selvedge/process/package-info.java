// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Manages the operating system process of a node: its JVM command line, its systemd units, its
 * watchdog and the size of its heap.
 */
@NullMarked
package io.selvedge.process;

import org.jspecify.annotations.NullMarked;
