// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
/**
 * In-memory fakes of the drivers. The fakes implement the same interfaces and pass the same
 * contract tests as the real drivers, without a host. They are deterministic, start no threads and
 * use only an injected clock.
 */
@NullMarked
package io.selvedge.driver.memory;

import org.jspecify.annotations.NullMarked;
