// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Tests for the replication actor and its components. */
@NullMarked
package io.selvedge.node.replication;

import org.jspecify.annotations.NullMarked;
