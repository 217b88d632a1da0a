// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Wires together the components that only a cloud node runs: the authority and the enrollment of
 * new nodes. A node loads {@link io.selvedge.cloud.CloudAuthorityStarter} as a Java service; no
 * other package depends on this one.
 */
@NullMarked
package io.selvedge.cloud;

import org.jspecify.annotations.NullMarked;
