// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The client side of joining a host to a fabric with an invitation. The host generates its keys,
 * which never leave it, and receives its certificates and initial records. {@link
 * io.selvedge.join.NodeInvitationJoiner} is the entry point. The package also defines the request
 * and response formats that both sides use.
 */
@NullMarked
package io.selvedge.join;

import org.jspecify.annotations.NullMarked;
