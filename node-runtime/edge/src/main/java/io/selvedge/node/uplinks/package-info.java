// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** The shell of choosing among the host's ways out, and of counting what metered ones carry. */
@NullMarked
package io.selvedge.node.uplinks;

import org.jspecify.annotations.NullMarked;
