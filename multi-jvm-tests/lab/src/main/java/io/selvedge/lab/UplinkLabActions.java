// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import io.selvedge.sim.link.LinkProfile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/** The actions that tests and benchmarks share on a running lab of {@code examples/uplink}. */
public record UplinkLabActions(Lab lab) {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int PINGS_PER_SECOND = 10;
  private static final Pattern ROUND_TRIP = Pattern.compile("time=([\\d.]+)");

  /** With parallel streams, the JSON of iperf3 has duplicate keys, which the parser rejects. */
  private static final Pattern RECEIVED =
      Pattern.compile("(?s)sum_received.*?bits_per_second\\W+([\\d.]+)");

  /** The options of iperf3 for four TCP uploads, with the default congestion control of Linux. */
  public static final String TCP = "--parallel 4 --congestion cubic";

  /** The options of iperf3 for twice the rate of the link. */
  public static final String FLOOD = "--udp --bitrate 20M --length 1200";

  /** The median round-trip time of the answered pings, and the share of the others. */
  public record Pings(double medianMillis, double loss) {}

  /** The received bits per second of an upload, and the pings of another pod during that upload. */
  public record Upload(double rate, Pings pings) {}

  /** Sets the rate of the shop's router in Mbit/s. */
  public void setLinkRate(int megabits) {
    lab.links()
        .shape("shop", LinkProfile.parse("delay=20ms queue=500ms rate=" + megabits + "mbit"));
  }

  /** Restarts edge1 with another setting, such as {@code uplink-rate = auto}. */
  public void configure(String setting) throws IOException {
    Files.writeString(
        lab.files().resolve("nodes/edge1/node.conf"),
        "selvedge.node." + setting + "\n",
        StandardOpenOption.APPEND);
    lab.process("edge1").kill();
    lab.process("edge1").start();
    Await.require(TIMEOUT, "the lab is unhealthy", () -> lab.unhealthyNodes().isEmpty());
  }

  /** Gives edge1 a modem of 10 Mbit/s with a FIFO queue, which its traffic to the LAN bypasses. */
  public void addModem() {
    ProcessRunner.runOrThrow(
        lab.netns("edge1").command(List.of("tc", "-batch", "-")),
        """
        qdisc add dev eth0 root handle 1: htb default 1
        class add dev eth0 parent 1: classid 1:1 htb rate 10mbit quantum 1500
        class add dev eth0 parent 1: classid 1:2 htb rate 10gbit quantum 60000
        filter add dev eth0 parent 1: protocol ip u32 match ip dst 192.168.1.0/24 flowid 1:2
        """);
  }

  public void removeModem() {
    lab.netns("edge1").runOrThrow("tc", "qdisc", "del", "dev", "eth0", "root");
  }

  /** Pings a pod from the till. */
  public Pings ping(String pod, int seconds) {
    int count = seconds * PINGS_PER_SECOND;
    var command =
        "ping -n -W2 -i%s -c%d %s".formatted(1.0 / PINGS_PER_SECOND, count, lab.podAddress(pod));
    var times =
        ROUND_TRIP
            .matcher(run("till", command, seconds))
            .results()
            .mapToDouble(each -> Double.parseDouble(each.group(1)))
            .sorted()
            .toArray();
    if (times.length == 0) {
      throw new LabException("the till does not reach " + pod);
    }
    return new Pings(times[times.length / 2], 1 - (double) times.length / count);
  }

  /** Uploads from the camera to one pod, while the till pings another. */
  public Upload upload(String to, String options, String pinged, int seconds) throws IOException {
    var server = lab.netns(to).start(lab.files().resolve("iperf3.log"), "iperf3", "--server");
    try {
      Await.require(
          TIMEOUT,
          "iperf3 does not listen",
          () -> lab.netns(to).runOrThrow("ss", "-ltn").contains(":5201"));
      var pings =
          CompletableFuture.supplyAsync(() -> ping(pinged, seconds), Thread::startVirtualThread);
      var command =
          "iperf3 --json --time %d --client %s %s".formatted(seconds, lab.podAddress(to), options);
      var output = run("camera", command, seconds);
      var rate = RECEIVED.matcher(output);
      if (rate.find()) {
        return new Upload(Double.parseDouble(rate.group(1)), pings.join());
      }
      throw new IOException("unexpected iperf3 output: " + output);
    } finally {
      server.destroyForcibly().onExit().join();
    }
  }

  private String run(String pod, String command, int seconds) {
    return lab.netns(pod)
        .run("timeout %d %s".formatted(seconds + TIMEOUT.toSeconds(), command).split(" "))
        .out();
  }
}
