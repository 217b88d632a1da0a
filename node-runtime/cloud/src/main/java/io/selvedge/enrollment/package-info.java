// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How a fabric comes to its first records, and a node to its folder: an offline root, the authority
 * that it names, and nodes that the authority grants. {@link io.selvedge.enrollment.NodeEnrolment}
 * is the way in. Everything it makes is a folder that is there whole or not at all.
 */
@NullMarked
package io.selvedge.enrollment;

import org.jspecify.annotations.NullMarked;
