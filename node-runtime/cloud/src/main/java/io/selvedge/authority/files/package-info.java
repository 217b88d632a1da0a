// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The settings and files of the authority: its directories, its record key, the offline root key
 * and the registered keys of nodes.
 */
@NullMarked
package io.selvedge.authority.files;

import org.jspecify.annotations.NullMarked;
