// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.file;

import java.io.IOException;

/** Produces a value by an operation that can fail with an I/O error. */
@FunctionalInterface
public interface IoSupplier<T> {
  T get() throws IOException;
}
