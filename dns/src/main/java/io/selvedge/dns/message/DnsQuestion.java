// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.message;

/** The name and record type of a DNS question. The class is always IN. */
public record DnsQuestion(DomainName name, int type) {
  @Override
  public String toString() {
    return name + " " + DnsType.name(type);
  }
}
