// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.paths;

import io.selvedge.model.IpAddress;
import java.util.Comparator;

/**
 * The underlay address and port of an IKE daemon (RFC 3948), used as the target of IKE probes and
 * other packets sent outside any tunnel. A reply to an IKE probe is unauthenticated and shows only
 * that packets pass in both directions.
 */
public record IkeEndpoint(IpAddress address, int port) implements Comparable<IkeEndpoint> {
  private static final Comparator<IkeEndpoint> ORDER =
      Comparator.comparing(IkeEndpoint::address).thenComparingInt(IkeEndpoint::port);

  public static IkeEndpoint at(IkeSa sa) {
    return new IkeEndpoint(sa.remoteAddress(), sa.remotePort());
  }

  @Override
  public int compareTo(IkeEndpoint other) {
    return ORDER.compare(this, other);
  }
}
