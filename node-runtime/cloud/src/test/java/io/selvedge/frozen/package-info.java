// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Tests that this build is compatible with the released formats in {@code multi-jvm-tests/frozen}.
 */
package io.selvedge.frozen;
