// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * Splits collections that grow with the fabric into chunks that fit in a message between cloud
 * nodes. Akka's Artery transport drops a message that exceeds its frame size, and the sender then
 * never receives a reply.
 */
public final class MessageChunks {
  /**
   * The approximate maximum size of a chunk in bytes. It is less than half an Artery frame, because
   * sizes are only estimated.
   */
  public static final int MAX_BYTES = 24 * 1024;

  /** The estimated overhead per item for field names and other framing, in bytes. */
  private static final int ITEM_OVERHEAD = 48;

  private MessageChunks() {}

  /** Estimates the size in bytes of one message item that consists of the given strings. */
  public static int size(String... texts) {
    int size = ITEM_OVERHEAD;
    for (var text : texts) {
      size += text.getBytes(StandardCharsets.UTF_8).length;
    }
    return size;
  }

  /**
   * Splits the items into non-empty chunks, preserving their order. An item that exceeds the
   * maximum size gets a chunk of its own.
   */
  public static <T> List<List<T>> of(Iterable<T> all, ToIntFunction<? super T> size, int max) {
    var chunks = new ArrayList<List<T>>();
    int remaining = 0;
    for (var each : all) {
      int needed = size.applyAsInt(each);
      if (chunks.isEmpty() || needed > remaining) {
        chunks.add(new ArrayList<>());
        remaining = max;
      }
      chunks.getLast().add(each);
      remaining -= needed;
    }
    return chunks;
  }

  /** Returns the first chunk of the items, or an empty list if there are no items. */
  public static <T> List<T> first(Iterator<T> all, ToIntFunction<? super T> size, int max) {
    var first = new ArrayList<T>();
    int remaining = max;
    while (remaining > 0 && all.hasNext()) {
      var each = all.next();
      remaining -= size.applyAsInt(each);
      if (remaining >= 0 || first.isEmpty()) {
        first.add(each);
      }
    }
    return first;
  }
}
