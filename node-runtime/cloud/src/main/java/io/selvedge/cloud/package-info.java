// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * All that a cloud node adds to a node, put together: the authority, and what lets nodes in. A node
 * finds {@link io.selvedge.cloud.CloudAuthorityProvider} as a service; nobody else knows this
 * package.
 */
@NullMarked
package io.selvedge.cloud;

import org.jspecify.annotations.NullMarked;
