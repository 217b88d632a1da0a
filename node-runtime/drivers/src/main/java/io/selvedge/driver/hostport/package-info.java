// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors

/** Restores the rules of the portmap CNI plugin, which implement the hostPorts of pods. */
@NullMarked
package io.selvedge.driver.hostport;

import org.jspecify.annotations.NullMarked;
