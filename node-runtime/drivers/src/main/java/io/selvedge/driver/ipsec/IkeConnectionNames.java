// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.util.regex.Pattern;

/**
 * Distinguishes Selvedge's connections in the IKE daemon, whose names end in a hash, from foreign
 * connections.
 */
final class IkeConnectionNames {
  private static final Pattern MANAGED_NAME = Pattern.compile(".+-[0-9a-f]{24}");

  private IkeConnectionNames() {}

  static boolean isManaged(String name) {
    return MANAGED_NAME.matcher(name).matches();
  }
}
