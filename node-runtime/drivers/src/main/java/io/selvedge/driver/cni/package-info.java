// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * Manages the CNI configuration list (conflist) that the container runtime reads. {@link
 * io.selvedge.driver.cni.CniDriver} owns one file in the CNI configuration directory and changes no
 * other file there.
 */
@NullMarked
package io.selvedge.driver.cni;

import org.jspecify.annotations.NullMarked;
