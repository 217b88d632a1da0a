// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The commands that the host of a node needs, and no others: {@link io.selvedge.cli.node.NodeMain}
 * is their root. The command line of a checkout adds the rest.
 */
@NullMarked
package io.selvedge.cli.node;

import org.jspecify.annotations.NullMarked;
