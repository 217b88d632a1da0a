// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Blocking socket utilities that are independent of message content. {@link
 * io.selvedge.socket.LineProtocolServer} serves requests on a Unix socket, {@link
 * io.selvedge.socket.LineProtocolClient} sends such requests, and {@link
 * io.selvedge.socket.DatagramListener} receives datagrams.
 */
@NullMarked
package io.selvedge.socket;

import org.jspecify.annotations.NullMarked;
