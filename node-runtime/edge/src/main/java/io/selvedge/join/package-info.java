// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How a machine becomes a node by an invitation: it makes its keys, which never leave it, and gets
 * what it starts from. {@link io.selvedge.join.InvitationJoin} is the way in; what both sides say
 * is here too.
 */
@NullMarked
package io.selvedge.join;

import org.jspecify.annotations.NullMarked;
