// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ip;

import io.selvedge.plan.IpResource.Forwarder;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.SortedSet;
import java.util.stream.Stream;

/** The settings of single devices that stop what the whole machine forwards. */
final class Forwarding {
    private Forwarding() {}

    /** By name, what a device has to be set to. */
    static SequencedMap<String, String> settings(String device) {
        var settings = new LinkedHashMap<String, String>();
        settings.put("net.ipv4.conf." + device + ".forwarding", "1");
        settings.put("net.ipv4.conf." + device + ".rp_filter", "0");
        return settings;
    }

    /** The devices of which no setting, as far as there is one, stands in the way. */
    static Stream<Forwarder> among(SortedSet<String> devices, Map<String, String> values) {
        return devices.stream()
                .filter(device ->
                        settings(device).entrySet().stream()
                                .allMatch(wanted ->
                                        values.getOrDefault(wanted.getKey(), wanted.getValue())
                                                .equals(wanted.getValue())))
                .map(Forwarder::new);
    }
}
