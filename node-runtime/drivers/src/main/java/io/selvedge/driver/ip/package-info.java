// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Configures the kernel's IP stack through iproute2 and sysctl; see {@link
 * io.selvedge.driver.ip.IpCommandDriver}. Selvedge manages only routes and rules with protocol
 * number 83 and devices with its alias. This package does not manage tunnels.
 */
@NullMarked
package io.selvedge.driver.ip;

import org.jspecify.annotations.NullMarked;
