// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * The packet filter. {@link io.selvedge.driver.nft.NftDriver} manages the nftables table {@code
 * inet selvedge}, which drops traffic to or from the protected prefixes (pod, fabric and Service
 * CIDRs) unless it is explicitly allowed. The filter ignores other traffic and never changes
 * foreign tables.
 */
@NullMarked
package io.selvedge.driver.nft;

import org.jspecify.annotations.NullMarked;
