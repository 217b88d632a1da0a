// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Enforces network policies on a node: identifies the local pods, opens their bridge ports and
 * applies the compiled policies to the kernel.
 */
@NullMarked
package io.selvedge.node.policy;

import org.jspecify.annotations.NullMarked;
