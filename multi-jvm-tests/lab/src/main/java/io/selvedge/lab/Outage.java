// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.lab;

import java.util.List;
import java.util.stream.Stream;

/** What may befall a connector, or any machine of a lab with a public address (N7). */
public enum Outage {
    /** Its JVM and its IKE daemon end at once. */
    KILLED(""),
    /** Both stand still, and go on later. */
    FROZEN(""),
    /** Nothing passes. */
    CUT("ip daddr NODE drop; ip saddr NODE drop"),
    /** Nothing reaches it. */
    DEAF("ip daddr NODE drop"),
    /** Nothing comes from it. */
    MUTE("ip saddr NODE drop"),
    /** It takes every other packet. */
    OVERLOADED("ip daddr NODE numgen random mod 2 0 drop");

    private final String rules;

    Outage(String rules) {
        this.rules = rules;
    }

    public void begin(Lab lab, String node) {
        switch (this) {
            case KILLED -> signal("-KILL", lab.netns(node).pids());
            case FROZEN -> signal("-STOP", lab.netns(node).pids());
            case CUT, DEAF, MUTE, OVERLOADED ->
                    lab.netns(LabTopology.WAN)
                            .nft(
                                    "table ip outage { chain forward { type filter hook forward priority filter; %s; }; }\n"
                                            .formatted(
                                                    rules.replace(
                                                            "NODE",
                                                            lab.machine(node)
                                                                    .address()
                                                                    .toString())));
        }
    }

    public void end(Lab lab, String node) {
        switch (this) {
            case KILLED -> lab.process(node).start();
            case FROZEN -> signal("-CONT", lab.netns(node).pids());
            case CUT, DEAF, MUTE, OVERLOADED ->
                    lab.netns(LabTopology.WAN).nft("delete table ip outage\n");
        }
    }

    /** Some may have ended by themselves meanwhile. */
    private static void signal(String signal, List<Long> processes) {
        Exec.run(
                Stream.concat(Stream.of("kill", signal), processes.stream().map(String::valueOf))
                        .toList(),
                "");
    }
}
