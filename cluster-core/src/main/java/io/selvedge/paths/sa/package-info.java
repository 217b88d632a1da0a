// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Decides which IKE SAs and CHILD_SAs to initiate, rekey and delete so that they match the plan.
 */
@NullMarked
package io.selvedge.paths.sa;

import org.jspecify.annotations.NullMarked;
