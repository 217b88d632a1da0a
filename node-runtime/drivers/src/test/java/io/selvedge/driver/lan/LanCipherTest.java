// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.lan;

import static org.assertj.core.api.Assertions.assertThat;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import io.selvedge.pki.IkeKeys;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * Tests that LAN announcements are authenticated, and encrypted for a chosen set of neighbors.
 */
class LanCipherTest {
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Bytes SAID =
            Bytes.of("grant and endpoint".getBytes(StandardCharsets.UTF_8));

    private final IkeKeys speaker = IkeKeys.generate(RANDOM);
    private final IkeKeys reader = IkeKeys.generate(RANDOM);
    private final LanCipher seal = of(speaker, reader.ikeKey());

    @Test
    void opensWhatWasSealedForIt() {
        assertThat(of(reader, speaker.ikeKey()).open(only(seal.seal(SAID)))).isEqualTo(SAID);
    }

    @Test
    void whoGetsNoSeatReadsNothing() {
        var other = IkeKeys.generate(RANDOM);
        var sealed = only(seal.seal(SAID));
        assertThat(of(other, speaker.ikeKey(), reader.ikeKey()).open(sealed)).isNull();
        assertThat(new String(sealed.toArray(), StandardCharsets.ISO_8859_1))
                .doesNotContain("grant");
    }

    @Test
    void whoIsRevokedReadsAndSaysNothingFromThenOn() {
        var revoked = IkeKeys.generate(RANDOM);
        var theirs = of(revoked, speaker.ikeKey());
        var before = seal.readBy(List.of(reader.ikeKey(), revoked.ikeKey()));
        assertThat(theirs.open(only(before.seal(SAID)))).isEqualTo(SAID);

        var after = before.readBy(List.of(reader.ikeKey()));
        assertThat(theirs.open(only(after.seal(SAID)))).isNull();
        assertThat(after.open(only(theirs.seal(SAID)))).isNull();
        assertThat(of(reader, speaker.ikeKey()).open(only(after.seal(SAID)))).isEqualTo(SAID);
    }

    @Test
    void aLargeSiteIsToldInSeveralDatagrams() {
        var readers = new ArrayList<IkeKeys>();
        for (int i = 0; i < 2 * LanCipher.SEATS + 1; i++) {
            readers.add(IkeKeys.generate(RANDOM));
        }
        var sealed = seal.readBy(readers.stream().map(IkeKeys::ikeKey).toList()).seal(SAID);

        assertThat(sealed).hasSize(3);
        for (var each : readers) {
            var theirs = of(each, speaker.ikeKey());
            assertThat(sealed.stream().map(theirs::open).filter(SAID::equals)).hasSize(1);
        }
    }

    @Test
    void aKeyThatIsNoneIsLeftOut() {
        var unfit = new IkeKey(Bytes.of(new byte[91]));
        assertThat(of(speaker, unfit, reader.ikeKey()).seal(SAID)).hasSize(1);
        assertThat(of(speaker, unfit).seal(SAID)).isEmpty();
    }

    @Test
    void noChangedBitAndNoCutIsOpened() {
        byte[] sealed = only(seal.seal(SAID)).toArray();
        var theirs = of(reader, speaker.ikeKey());
        for (int bit = 0; bit < sealed.length * 8; bit++) {
            byte[] changed = sealed.clone();
            changed[bit / 8] ^= (byte) (1 << bit % 8);
            assertThat(theirs.open(Bytes.of(changed))).as("bit %d", bit).isNull();
        }
        for (int length = 0; length < sealed.length; length++) {
            assertThat(theirs.open(Bytes.of(Arrays.copyOf(sealed, length)))).isNull();
        }
    }

    private static Bytes only(List<Bytes> datagrams) {
        assertThat(datagrams).hasSize(1);
        return datagrams.getFirst();
    }

    private static LanCipher of(IkeKeys own, IkeKey... readers) {
        return LanCipher.of(own.privateKey(), RANDOM).readBy(List.of(readers));
    }
}
