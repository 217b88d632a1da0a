// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.paths;

import io.selvedge.model.EnumNames;
import io.selvedge.model.IpAddress;
import io.selvedge.node.paths.IcmpProber.Listener;
import io.selvedge.node.paths.IcmpProber.Purpose;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

/** Counts answered and lost probes for each probe purpose. Thread-safe. */
public final class ProbeCounts {
  private final Map<Purpose, Count> counts = new EnumMap<>(Purpose.class);

  private record Count(AtomicLong answered, AtomicLong lost) {}

  public ProbeCounts() {
    for (var purpose : List.of(Purpose.PATH, Purpose.HEALTH)) {
      counts.put(purpose, new Count(new AtomicLong(), new AtomicLong()));
    }
  }

  /** Receives the value of one probe counter, identified by purpose and result. */
  @FunctionalInterface
  public interface CounterVisitor {
    void read(String purpose, String result, long count);
  }

  /** Returns a listener that counts each probe result and then forwards it to {@code listener}. */
  public Listener counting(Purpose purpose, Listener listener) {
    var count = Objects.requireNonNull(counts.get(purpose));
    return new Listener() {

      @Override
      public void answered(IpAddress address, double millis) {
        count.answered().incrementAndGet();
        listener.answered(address, millis);
      }

      @Override
      public void missed(IpAddress address) {
        count.lost().incrementAndGet();
        listener.missed(address);
      }
    };
  }

  /** Passes the current value of each counter to {@code reader}. */
  public void forEach(CounterVisitor reader) {
    counts.forEach((purpose, count) -> {
      var name = EnumNames.lower(purpose);
      reader.read(name, "answered", count.answered().get());
      reader.read(name, "lost", count.lost().get());
    });
  }
}
