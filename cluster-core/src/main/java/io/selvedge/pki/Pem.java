// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.pki;

import java.nio.charset.StandardCharsets;
import java.util.Base64;

/** Encodes and decodes PEM blocks (RFC 7468). Each constant represents one PEM label. */
enum Pem {
  PRIVATE_KEY("PRIVATE KEY", "convert it with openssl pkcs8"),
  CERTIFICATE("CERTIFICATE", "convert it with openssl x509");

  private static final Base64.Encoder LINES =
      Base64.getMimeEncoder(64, "\n".getBytes(StandardCharsets.US_ASCII));

  private final String begin;
  private final String end;
  private final String hint;

  Pem(String label, String hint) {
    this.begin = "-----BEGIN " + label + "-----";
    this.end = "-----END " + label + "-----";
    this.hint = hint;
  }

  String encode(byte[] der) {
    return begin + "\n" + LINES.encodeToString(der) + "\n" + end + "\n";
  }

  /**
   * Decodes the first block with this label in the text.
   *
   * @throws IllegalArgumentException if there is no such block
   */
  byte[] decode(String text) {
    int from = text.indexOf(begin);
    int to = text.indexOf(end, from + begin.length());
    if (from < 0 || to < 0) {
      throw new IllegalArgumentException("missing '%s' line; %s".formatted(begin, hint));
    }
    return Base64.getMimeDecoder().decode(text.substring(from + begin.length(), to));
  }
}
