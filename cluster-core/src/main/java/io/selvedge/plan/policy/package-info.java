// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** Evaluates network policies and compiles them into packet filter rules, without I/O. */
@NullMarked
package io.selvedge.plan.policy;

import org.jspecify.annotations.NullMarked;
