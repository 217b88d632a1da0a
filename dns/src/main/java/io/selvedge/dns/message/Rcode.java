// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

import java.util.stream.Stream;

/** The DNS response codes that Selvedge uses (RFC 6895, section 2.3). */
public enum Rcode {
  NOERROR(0),
  FORMERR(1),
  SERVFAIL(2),
  NXDOMAIN(3),
  NOTIMP(4),
  REFUSED(5),
  BADVERS(16);

  private final int number;

  Rcode(int number) {
    this.number = number;
  }

  int number() {
    return number;
  }

  /**
   * Returns the response code with the given number. Unknown numbers are treated as {@code
   * SERVFAIL}.
   */
  static Rcode of(int number) {
    return Stream.of(values()).filter(each -> each.number == number).findFirst().orElse(SERVFAIL);
  }
}
