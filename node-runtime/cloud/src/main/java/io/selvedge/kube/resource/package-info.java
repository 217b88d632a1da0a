// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The one loop that lists objects of an API server, writes a difference, and waits for a change.
 */
@NullMarked
package io.selvedge.kube.resource;

import org.jspecify.annotations.NullMarked;
