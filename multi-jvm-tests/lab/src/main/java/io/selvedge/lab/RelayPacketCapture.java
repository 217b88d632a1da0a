// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.plan.HostNetworkSettings;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;

/** Captures the packets that relays have decrypted, to show what their operators could read. */
public final class RelayPacketCapture implements AutoCloseable {
  private final Path file;
  private final List<Process> captures = new ArrayList<>();

  /** Starts to capture on all tunnel devices of the nodes. */
  public RelayPacketCapture(Lab lab, List<String> relays) {
    file = lab.files().resolve("relays.capture");
    try {
      Files.write(file, new byte[0]);
      for (var relay : relays) {
        for (var device : HostNetworkSettings.TUNNEL_DEVICES) {
          if (lab.netns(relay).run("ip", "link", "show", device).code() == 0) {
            var command =
                lab.netns(relay).command(List.of("socat", "-u", "INTERFACE:" + device, "-"));
            captures.add(
                new ProcessBuilder(command)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(file.toFile()))
                    .start());
          }
        }
      }
    } catch (IOException failed) {
      close();
      throw new LabException("failed to capture packets: " + failed.getMessage(), failed);
    }
  }

  /**
   * Sends pings that contain a marker, and returns whether a relay has seen it.
   *
   * @param marker a text of at most 16 ASCII characters that no earlier call has used
   * @throws LabException if no ping is answered
   */
  public boolean sees(String marker, Netns from, String to) {
    var pattern = HexFormat.of().formatHex(marker.getBytes(StandardCharsets.US_ASCII));
    from.runOrThrow("ping", "-qc3", "-i0.1", "-w20", "-s100", "-p", pattern, to);
    Await.sleep(Duration.ofMillis(200));
    try {
      return Files.readString(file, StandardCharsets.ISO_8859_1).contains(marker);
    } catch (IOException failed) {
      throw new LabException("failed to read the capture: " + failed.getMessage(), failed);
    }
  }

  @Override
  public void close() {
    captures.forEach(Process::destroy);
  }
}
