// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

import org.jspecify.annotations.Nullable;

/** An IP family. */
public enum IpFamily {
  IPV4,
  IPV6;

  public static IpFamily of(IpAddress address) {
    return address.isV6() ? IPV6 : IPV4;
  }

  /** Returns the family with the given {@link #apiName}, or null if there is none. */
  public static @Nullable IpFamily named(String apiName) {
    return apiName.equals("IPv4") ? IPV4 : apiName.equals("IPv6") ? IPV6 : null;
  }

  /** Returns the name of the family in the Kubernetes API. */
  public String apiName() {
    return this == IPV6 ? "IPv6" : "IPv4";
  }
}
