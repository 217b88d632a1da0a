// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.report;

import io.selvedge.model.Bytes;
import io.selvedge.model.IpAddress;
import java.io.IOException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/**
 * An in-memory network of {@link DatagramTransport}s within one process. Datagrams that match a
 * given predicate are dropped.
 */
public final class MemoryNetwork implements DatagramTransport.Factory {
  private final ConcurrentMap<IpAddress, BiConsumer<IpAddress, Bytes>> listening =
      new ConcurrentHashMap<>();
  private final Predicate<Bytes> shouldDrop;

  public MemoryNetwork(Predicate<Bytes> shouldDrop) {
    this.shouldDrop = shouldDrop;
  }

  @Override
  public DatagramTransport open(IpAddress own, BiConsumer<IpAddress, Bytes> received)
      throws IOException {
    if (listening.putIfAbsent(own, received) != null) {
      throw new IOException("Address already in use");
    }
    var open = new AtomicBoolean(true);
    return new DatagramTransport() {
      @Override
      public void send(IpAddress to, Bytes datagram) {
        var listener = listening.get(to);
        if (listener != null && open.get() && !shouldDrop.test(datagram)) {
          // Deliver one datagram at a time, as a socket's single listener thread would.
          synchronized (listener) {
            listener.accept(own, datagram);
          }
        }
      }

      @Override
      public void close() {
        if (open.getAndSet(false)) {
          listening.remove(own);
        }
      }
    };
  }
}
