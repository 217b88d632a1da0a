// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** Sends ICMP and ICMPv6 echo requests through raw sockets, on one thread for the whole process. */
@NullMarked
package io.selvedge.driver.icmp;

import org.jspecify.annotations.NullMarked;
