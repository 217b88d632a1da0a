// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.pods;

import java.io.IOException;

/** Exposes the parser for container runtime (CRI) responses to the fuzzer. */
public final class CriParsers {
  private CriParsers() {}

  public static void read(byte[] response) throws IOException {
    for (var each : ProtobufFieldReader.of(response).messages(1)) {
      each.stringMap(2);
    }
  }
}
