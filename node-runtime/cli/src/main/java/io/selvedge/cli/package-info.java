// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The command-line interface. {@link io.selvedge.cli.Selvedge} is the entry point for all commands.
 */
@NullMarked
package io.selvedge.cli;

import org.jspecify.annotations.NullMarked;
