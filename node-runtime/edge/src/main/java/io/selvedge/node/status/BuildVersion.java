// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.status;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Reads the version of this build of Selvedge. */
public final class BuildVersion {
  public static final String CURRENT = read();

  private BuildVersion() {}

  private static String read() {
    var properties = new Properties();
    try (var in =
        BuildVersion.class.getResourceAsStream("/io/selvedge/cli/node/version.properties")) {
      if (in == null) {
        throw new IOException("version.properties is missing from the jar; rebuild Selvedge");
      }
      properties.load(in);
    } catch (IOException unreadable) {
      throw new UncheckedIOException(unreadable);
    }
    return properties.getProperty("version", "unknown");
  }
}
