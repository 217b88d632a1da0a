// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Runs a PostgreSQL server from Debian's packages for tests. The server always stops when the test
 * process exits.
 */
@NullMarked
package io.selvedge.postgres;

import org.jspecify.annotations.NullMarked;
