// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.store;

import java.util.Optional;
import java.util.regex.Pattern;

/**
 * Identifies one of the two files of the record store. A snapshot is written once and never
 * modified, and the log of the same generation contains the later changes. Only the highest
 * generation is current.
 */
record RecordStoreFileName(Kind part, long generation) {
  private static final Pattern NAME = Pattern.compile("(snapshot|log)\\.([1-9][0-9]{0,17})");

  enum Kind {
    SNAPSHOT("snapshot", 1),
    LOG("log", 2);

    private final String prefix;
    private final int number;

    Kind(String prefix, int number) {
      this.prefix = prefix;
      this.number = number;
    }

    int number() {
      return number;
    }
  }

  String name() {
    return part.prefix + "." + generation;
  }

  static Optional<RecordStoreFileName> parse(String name) {
    var matcher = NAME.matcher(name);
    if (!matcher.matches()) {
      return Optional.empty();
    }
    var part = matcher.group(1).equals(Kind.LOG.prefix) ? Kind.LOG : Kind.SNAPSHOT;
    return Optional.of(new RecordStoreFileName(part, Long.parseLong(matcher.group(2))));
  }
}
