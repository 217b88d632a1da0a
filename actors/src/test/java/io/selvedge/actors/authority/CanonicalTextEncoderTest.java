// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.authority;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.FabricDns;
import io.selvedge.model.PolicyIntent;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CanonicalTextEncoderTest {
    private record Old(String name, int count) {}

    private record Newer(
            int count, boolean added, SortedSet<String> more, @Nullable Old inner, String name) {}

    @Test
    void ignoresAddedFieldsWithDefaultValues() {
        var old = CanonicalTextEncoder.of(new Old("a", 7));

        assertThat(CanonicalTextEncoder.of(new Newer(7, false, new TreeSet<>(), null, "a")))
                .isEqualTo(old);
        assertThat(CanonicalTextEncoder.of(new Newer(7, true, new TreeSet<>(), null, "a")))
                .isNotEqualTo(old);
        assertThat(
                        CanonicalTextEncoder.of(
                                new Newer(7, false, new TreeSet<>(List.of("")), null, "a")))
                .isNotEqualTo(old);
    }

    /**
     * A Fabric with the default DNS settings stores null, which must differ from other settings.
     */
    @Test
    void encodesOnlyDefaultDnsSettingsAsAbsent() {
        var changed = new FabricDns(new TreeMap<>(), !FabricDns.DEFAULT.kubeDnsNotRedirected());

        assertThat(CanonicalTextEncoder.of(changed)).isNotEqualTo(CanonicalTextEncoder.of(null));
    }

    @Test
    void encodesStringBoundariesUnambiguously() {
        assertThat(CanonicalTextEncoder.of(List.of("a", "b")))
                .isNotEqualTo(CanonicalTextEncoder.of(List.of("a1:b")));
        assertThat(CanonicalTextEncoder.of(List.of("ab", "")))
                .isNotEqualTo(CanonicalTextEncoder.of(List.of("a", "b")));
    }

    /**
     * Existing journals contain these digests. If the digest changed, every authority would treat
     * an unchanged intent as a new one.
     */
    @Test
    void keepsIntentDigestStable() {
        var intent = FabricFixture.of(0, 1, 2).community("red", 1, 2).desiredState().intent();

        // IntentRouterCache leaves the network policies out of the digest in the same manner.
        assertThat(CanonicalTextEncoder.digest(intent.withPolicies(PolicyIntent.DISABLED)))
                .isEqualTo("33ac9b965d9248f858d7a6a50adbae377b55a8a36f3259d3aa623a743452e878");
    }
}
