// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Manages IPsec tunnels with strongSwan's IKE daemon, charon, which runs as a separate process and
 * is controlled over VICI. The entry point is {@link io.selvedge.driver.ipsec.CharonIpsecBackend}.
 * This package depends only on the resources passed to it, not on plans or records.
 */
@NullMarked
package io.selvedge.driver.ipsec;

import org.jspecify.annotations.NullMarked;
