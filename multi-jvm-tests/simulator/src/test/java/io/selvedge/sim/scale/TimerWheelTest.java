// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.sim.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.wire.GossipMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class TimerWheelTest {
  private final TimerWheel wheel = new TimerWheel();

  @Test
  void firesEventsAtTheirMillisecondInInsertionOrder() {
    var random = new Random(1);
    var due = new ArrayList<List<Integer>>();
    int scheduled = 0;
    int fired = 0;
    for (int now = 0; now < 10_000; now++) {
      for (int i = 0; now < 7_000 && i < 3; i++) {
        int at = now + 1 + random.nextInt(TimerWheel.SIZE_MILLIS - 1);
        while (due.size() <= at) {
          due.add(new ArrayList<>());
        }
        due.get(at).add(scheduled);
        wheel.tick(at, scheduled++);
      }
      var bucket = wheel.next();
      var nodes = new ArrayList<Integer>();
      for (int index = 0; index < bucket.count(); index++) {
        nodes.add(bucket.to(index));
      }
      fired += nodes.size();
      var expected = now + 1 < due.size() ? due.get(now + 1) : List.<Integer>of();
      assertThat(nodes).isEqualTo(expected);
    }
    assertThat(fired).isEqualTo(scheduled).isEqualTo(21_000);
  }

  @Test
  void distinguishesMessageArrivalFromTick() {
    var message = new GossipMessage.Push(List.of());
    wheel.arrival(1, 4, 5, 67, message);
    wheel.tick(1, 6);
    var bucket = wheel.next();
    assertThat(bucket.message(0)).isSameAs(message);
    assertThat(List.of(bucket.from(0), bucket.to(0), bucket.size(0))).containsExactly(4, 5, 67);
    assertThat(bucket.message(1)).isNull();
    assertThat(bucket.to(1)).isEqualTo(6);
  }

  @Test
  void rejectsTimeInPastOrBeyondSpan() {
    wheel.next();
    assertThatThrownBy(() -> wheel.tick(1, 0))
        .hasMessage(
            "cannot schedule an event at 1 ms: it is outside the timer wheel's range at the current"
                + " time of 1 ms");
    assertThatThrownBy(() -> wheel.tick(1 + TimerWheel.SIZE_MILLIS, 0)).hasMessageContaining("at");
    wheel.tick(TimerWheel.SIZE_MILLIS, 0);
  }
}
