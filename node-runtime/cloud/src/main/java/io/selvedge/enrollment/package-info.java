// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Creates the keys and first records of a fabric, and enrolls its nodes. An offline root authorizes
 * an authority, and the authority issues grants to nodes. {@link
 * io.selvedge.enrollment.NodeEnrollmentAdmin} is the entry point. Each directory is created
 * atomically.
 */
@NullMarked
package io.selvedge.enrollment;

import org.jspecify.annotations.NullMarked;
