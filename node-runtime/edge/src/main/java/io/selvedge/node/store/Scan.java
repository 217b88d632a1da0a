// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import java.util.ArrayList;
import java.util.List;

/**
 * The valid frames of a record store file, including those that follow a corrupt region.
 * @param end the offset at which the last valid frame ends
 * @param broken the number of bytes before that offset that belong to no valid frame
 */
record Scan(List<Found> good, int end, int broken) {
    static final Scan NOTHING = new Scan(List.of(), 0, 0);

    Scan {
        good = List.copyOf(good);
    }

    record Found(Frame frame, FramePlace place) {}

    /**
     * Decides whether a parsed frame is authentic.
     */
    @FunctionalInterface
    interface Proof {
        boolean holds(Found found, byte[] content);
    }

    static Scan of(StoreFile file, byte[] content, Proof proof) {
        var good = new ArrayList<Found>();
        int end = 0;
        int broken = 0;
        for (int at = 0; at < content.length; ) {
            var frame = Frame.at(content, at);
            var found =
                    frame == null ? null : new Found(frame, new FramePlace(file, at, frame.size()));
            if (found == null || !proof.holds(found, content)) {
                at++;
                continue;
            }
            good.add(found);
            broken += at - end;
            at += found.frame().size();
            end = at;
        }
        return new Scan(good, end, broken);
    }
}
