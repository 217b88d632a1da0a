// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A single-use source of journal rows, in the order in which they must be written. */
@FunctionalInterface
public interface BackupRowSource {
  /** Returns the next row, or null if there are no more rows. */
  @Nullable BackupRow next() throws IOException;
}
