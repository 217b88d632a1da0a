// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.node.settings;

import com.typesafe.config.Config;
import io.selvedge.model.Cidr;
import io.selvedge.paths.DataBudget;
import io.selvedge.plan.Nat64;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The settings for a node's uplinks, that is, the interfaces through which it reaches other sites.
 * @param named the configured uplinks, lowest cost first; if empty, the host's routes decide
 * @param nat64 the NAT64 prefix, or null to discover it automatically
 */
public record UplinkSettings(List<Named> named, @Nullable Nat64 nat64) {
    private static final Set<String> FIELDS = Set.of("device", "cost", "budget", "reset-day");
    private static final int LAST_DAY = 28;

    public UplinkSettings {
        named = List.copyOf(named);
    }

    /**
     * The settings of one uplink.
     * @param budget the monthly data budget, or null if the uplink is not metered
     */
    public record Named(String device, int cost, @Nullable DataBudget budget) {}

    static UplinkSettings of(Config config) {
        var named =
                config.getConfigList("uplinks").stream()
                        .map(UplinkSettings::named)
                        .sorted(Comparator.comparingInt(Named::cost))
                        .toList();
        require(
                named.stream().map(Named::device).distinct().count() == named.size(),
                "lists the same device more than once");
        var prefix = config.getString("nat64-prefix");
        try {
            return new UplinkSettings(
                    named, prefix.equals("auto") ? null : new Nat64(Cidr.parse(prefix)));
        } catch (IllegalArgumentException wrong) {
            throw new IllegalArgumentException(
                    "selvedge.node.nat64-prefix must be auto or a prefix: " + wrong.getMessage(),
                    wrong);
        }
    }

    private static Named named(Config one) {
        one.root()
                .keySet()
                .forEach(field ->
                        require(
                                FIELDS.contains(field),
                                ("has the unknown field '%s'; the valid fields are" + " device, cost, budget and reset-day")
                                        .formatted(field)));
        var device = one.getString("device");
        require(
                device.matches("[A-Za-z0-9_.-]{1,15}"),
                "has the invalid device name '%s'".formatted(device));
        int day = one.hasPath("reset-day") ? one.getInt("reset-day") : 1;
        require(
                day >= 1 && day <= LAST_DAY,
                "entry for %s: reset-day must be a day from 1 to %d".formatted(device, LAST_DAY));
        return new Named(
                device,
                one.hasPath("cost") ? one.getInt("cost") : 0,
                one.hasPath("budget") ? new DataBudget(one.getBytes("budget"), day) : null);
    }

    private static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException("selvedge.node.uplinks " + problem);
        }
    }
}
