// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The read-only web console, which cloud nodes serve on a loopback port. {@link
 * io.selvedge.console.ConsoleServer} authenticates the requests, and {@code ConsoleApi} answers
 * them from the audit log. The front end is in the resource directory {@code web}.
 */
@NullMarked
package io.selvedge.console;

import org.jspecify.annotations.NullMarked;
