// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.io.IOException;
import java.util.Properties;

/** Reads the version of this build of Selvedge. */
public final class BuildVersion {
  private BuildVersion() {}

  public static String read() throws IOException {
    var properties = new Properties();
    try (var in =
        BuildVersion.class.getResourceAsStream("/io/selvedge/cli/node/version.properties")) {
      if (in == null) {
        throw new IOException("version.properties is missing from the jar; rebuild Selvedge");
      }
      properties.load(in);
    }
    return properties.getProperty("version", "unknown");
  }
}
