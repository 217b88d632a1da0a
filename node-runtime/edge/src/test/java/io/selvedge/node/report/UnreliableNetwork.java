// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory network that drops, duplicates and reorders datagrams pseudo-randomly, based on a
 * seed. Thread-safe.
 */
public final class UnreliableNetwork implements DatagramTransport.Factory {
  private final MemoryNetwork network = new MemoryNetwork(_ -> oneIn(8));
  private final SplittableRandom random;

  public UnreliableNetwork(long seed) {
    this.random = new SplittableRandom(seed);
  }

  /** Returns true with a probability of 1 in {@code n}. */
  private synchronized boolean oneIn(int n) {
    return random.nextInt(n) == 0;
  }

  @Override
  public DatagramTransport open(IpAddress own, BiConsumer<IpAddress, Bytes> received)
      throws IOException {
    var transport = network.open(own, received);
    return new DatagramTransport() {
      private @Nullable Runnable delayed;

      @Override
      public synchronized void send(IpAddress to, Bytes datagram) {
        var late = delayed;
        delayed = null;
        if (late == null && oneIn(4)) {
          delayed = () -> transport.send(to, datagram);
        } else {
          transport.send(to, datagram);
          if (oneIn(6)) {
            transport.send(to, datagram);
          }
        }
        if (late != null) {
          late.run();
        }
      }

      @Override
      public void close() throws IOException {
        transport.close();
      }
    };
  }
}
