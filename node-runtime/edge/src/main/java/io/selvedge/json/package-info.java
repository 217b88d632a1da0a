// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/** Converts the records of requests and replies to and from JSON. */
@NullMarked
package io.selvedge.json;

import org.jspecify.annotations.NullMarked;
