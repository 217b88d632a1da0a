// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Renews the certificate and the trusted CAs of a running node. {@link
 * io.selvedge.node.renewal.NodeCertificateManager} is the entry point. Tunnels are authenticated
 * with the keys in the grants, so renewals do not affect them.
 */
@NullMarked
package io.selvedge.node.renewal;

import org.jspecify.annotations.NullMarked;
