// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The CLI commands that are available on a node's host. {@link io.selvedge.cli.node.NodeMain} is
 * the root command. The CLI of a source checkout adds the remaining commands.
 */
@NullMarked
package io.selvedge.cli.node;

import org.jspecify.annotations.NullMarked;
