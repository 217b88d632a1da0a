// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Executes CNI configuration lists the way a container runtime does, and replaces containerd in the
 * lab and in tests. The entry point is {@link io.selvedge.lab.cni.CniChain}.
 */
@NullMarked
package io.selvedge.lab.cni;

import org.jspecify.annotations.NullMarked;
