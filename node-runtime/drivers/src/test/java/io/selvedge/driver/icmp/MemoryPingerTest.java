// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.icmp;

import io.selvedge.driver.memory.MemoryPinger;
import io.selvedge.model.IpAddress;
import java.util.List;

/** Runs the contract of pingers against the in-memory fake. */
class MemoryPingerTest extends PingerContract {
  private final MemoryPinger pinger = new MemoryPinger();

  MemoryPingerTest() {
    pinger.responding().addAll(List.of(PEER, IpAddress.parse("2001:db8::2")));
    pinger.missingSources().add(MISSING_SOURCE);
  }

  @Override
  Runnable delayNextReply() {
    pinger.setRoundTripMillis(PEER, 1_000);
    return () -> {};
  }

  @Override
  IcmpPinger pinger() {
    return pinger;
  }
}
