// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Shared support for CLI commands: exit codes, error handling, output formats and common options.
 * This package does not depend on any specific command.
 */
@NullMarked
package io.selvedge.cli.support;

import org.jspecify.annotations.NullMarked;
