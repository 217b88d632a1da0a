// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** Manages the nftables tables that enforce network policies. */
@NullMarked
package io.selvedge.driver.nft.policy;

import org.jspecify.annotations.NullMarked;
