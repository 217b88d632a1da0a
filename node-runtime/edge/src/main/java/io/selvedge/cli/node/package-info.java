// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The CLI commands that are available on every node's host. {@link io.selvedge.cli.node.NodeMain}
 * is the root command. The full CLI in {@code io.selvedge.cli} adds the commands that manage the
 * fabric.
 */
@NullMarked
package io.selvedge.cli.node;

import org.jspecify.annotations.NullMarked;
