// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.renewal;

import java.security.cert.X509Certificate;
import java.util.Set;

/** Exposes the parser for renewal messages to the fuzzer. */
public final class RenewalParsers {
  private RenewalParsers() {}

  public static void read(String line) {
    CertificateRenewal.read(line, _ -> true, Set::of);
  }

  /** Reads a renewal that any authority and the given CA have signed. */
  public static CertificateRenewal read(String line, X509Certificate ca) {
    return CertificateRenewal.read(line, _ -> true, () -> Set.of(ca));
  }
}
