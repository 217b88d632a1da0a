// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.health;

import io.selvedge.driver.Commands;
import io.selvedge.model.IpAddress;

/**
 * Where probes come from.
 *
 * @param commands run a program there
 */
record ProbeSource(IpAddress source, Commands commands) {}
