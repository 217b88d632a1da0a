// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The command line of a source checkout, which adds the developer tools to the product's commands.
 * The images and the Debian package do not contain this package.
 */
@NullMarked
package io.selvedge.devtools;

import org.jspecify.annotations.NullMarked;
