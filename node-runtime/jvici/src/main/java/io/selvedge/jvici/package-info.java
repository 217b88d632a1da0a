// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * A client for strongSwan's VICI protocol over a Unix socket, with support for commands, streamed
 * responses and events. The entry point is {@link io.selvedge.jvici.ViciClient}. The package
 * implements only the protocol, does not interpret message content, and depends only on the JDK.
 */
@NullMarked
package io.selvedge.jvici;

import org.jspecify.annotations.NullMarked;
