// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import java.util.ArrayList;
import java.util.List;

/**
 * The valid frames of a record store file, including those that follow a corrupt region.
 *
 * @param end the offset at which the last valid frame ends
 * @param corruptBytes the number of bytes before that offset that belong to no valid frame
 */
record RecordStoreScanResult(List<LocatedFrame> valid, int end, int corruptBytes) {

  RecordStoreScanResult {
    valid = List.copyOf(valid);
  }

  record LocatedFrame(RecordStoreFileEntry frame, RecordFileLocation location) {}

  /** Decides whether a parsed frame is authentic. */
  @FunctionalInterface
  interface FrameAuthenticator {
    boolean isValid(LocatedFrame located, byte[] content);
  }

  static RecordStoreScanResult of(
      RecordStoreFileName file, byte[] content, FrameAuthenticator validator) {
    var valid = new ArrayList<LocatedFrame>();
    int end = 0;
    int corruptBytes = 0;
    for (int at = 0; at < content.length; ) {
      var frame = RecordStoreFileEntry.parse(content, at);
      var located =
          frame == null
              ? null
              : new LocatedFrame(frame, new RecordFileLocation(file, at, frame.size()));
      if (located == null || !validator.isValid(located, content)) {
        at++;
        continue;
      }
      valid.add(located);
      corruptBytes += at - end;
      at += located.frame().size();
      end = at;
    }
    return new RecordStoreScanResult(valid, end, corruptBytes);
  }
}
