// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.dns.resolve;

import io.selvedge.model.EnumNames;

/** The source of a DNS response. */
public enum DnsResponseSource {
  ZONE,
  CACHE,
  STALE,
  UPSTREAM,
  /** An error that this server generated because it cannot or will not answer the query. */
  SERVER;

  @Override
  public String toString() {
    return EnumNames.lower(this);
  }
}
