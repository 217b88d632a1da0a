// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Reads the numbers of packets that the kernel's ESP and the ESP plugin have dropped. */
public final class EspDropCounters {
  private static final Pattern COUNTER = Pattern.compile("([\\w-]+)[=\\s]+([1-9]\\d{0,17})");

  private EspDropCounters() {}

  /** Returns the counts above zero by reason. Those of the kernel include foreign tunnels. */
  public static Map<String, Long> read(List<CharonSettings> daemons) {
    var counts = new TreeMap<String, Long>();
    add(Path.of("/proc/thread-self/net/xfrm_stat"), EspDropCounters::reasonOf, counts);
    daemons.forEach(each -> add(each.dropCounters(), name -> name, counts));
    return counts;
  }

  private static void add(Path file, UnaryOperator<String> reasons, Map<String, Long> counts) {
    try {
      for (var counter = COUNTER.matcher(Files.readString(file)); counter.find(); ) {
        counts.merge(reasons.apply(counter.group(1)), Long.valueOf(counter.group(2)), Long::sum);
      }
    } catch (IOException absent) {
      // The kernel has no statistics, or the daemon has dropped nothing.
    }
  }

  /** Returns the plugin's name for a counter of the kernel. */
  private static String reasonOf(String counter) {
    return switch (counter) {
      case "XfrmInStateSeqError" -> "replayed";
      case "XfrmInNoStates" -> "unknown-spi";
      case "XfrmInStateProtoError" -> "authentication-failed";
      case "XfrmInHdrError" -> "malformed";
      case "XfrmInStateMismatch", "XfrmInTmplMismatch", "XfrmInNoPols" -> "outside-selectors";
      case "XfrmOutNoStates" -> "no-sa";
      case "XfrmInStateExpired", "XfrmOutStateExpired" -> "expired";
      default -> "other";
    };
  }
}
