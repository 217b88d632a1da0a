// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * How a node that runs gets another certificate, and other CAs to believe (I2): {@link
 * io.selvedge.node.renewal.OwnCertificate}. Tunnels hang on the keys of grants, and know nothing of
 * this.
 */
@NullMarked
package io.selvedge.node.renewal;

import org.jspecify.annotations.NullMarked;
