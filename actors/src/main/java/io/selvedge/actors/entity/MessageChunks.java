// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.entity;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.ToIntFunction;

/**
 * What grows with the fabric, cut for messages between cloud nodes: what does not fit a frame of
 * Artery is dropped there, and whoever waits for it waits in vain.
 */
public final class MessageChunks {
    /** About so many bytes are in one: less than half a frame, as nobody counts exactly. */
    public static final int SIZE = 24 * 1024;

    /** Of the names of fields, and whatever is beside the texts. */
    private static final int FIELDS = 48;

    private MessageChunks() {}

    /** About what texts take that are sent together. */
    public static int size(String... texts) {
        int size = FIELDS;
        for (var text : texts) {
            size += text.getBytes(StandardCharsets.UTF_8).length;
        }
        return size;
    }

    /** All of them, in their order; no portion is empty. */
    public static <T> List<List<T>> of(Iterable<T> all, ToIntFunction<? super T> size, int max) {
        var portions = new ArrayList<List<T>>();
        int room = 0;
        for (var each : all) {
            int needed = size.applyAsInt(each);
            if (portions.isEmpty() || needed > room) {
                portions.add(new ArrayList<>());
                room = max;
            }
            portions.getLast().add(each);
            room -= needed;
        }
        return portions;
    }

    /** The first portion; empty when there is nothing. */
    public static <T> List<T> first(Iterator<T> all, ToIntFunction<? super T> size, int max) {
        var first = new ArrayList<T>();
        int room = max;
        while (room > 0 && all.hasNext()) {
            var each = all.next();
            room -= size.applyAsInt(each);
            if (room >= 0 || first.isEmpty()) {
                first.add(each);
            }
        }
        return first;
    }
}
