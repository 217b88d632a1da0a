// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Configures Logback in code, and formats the log lines that a process writes to stderr. */
@NullMarked
package io.selvedge.logging;

import org.jspecify.annotations.NullMarked;
