// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The inputs with which a node starts: its configuration, and its identity from the enrollment
 * directory.
 */
@NullMarked
package io.selvedge.node.settings;

import org.jspecify.annotations.NullMarked;
