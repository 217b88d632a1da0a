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

/** Tests that LAN announcements are authenticated, and encrypted for a chosen set of neighbors. */
class LanAnnouncementCipherTest {
  private static final SecureRandom RANDOM = new SecureRandom();
  private static final Bytes PLAINTEXT =
      Bytes.of("grant and endpoint".getBytes(StandardCharsets.UTF_8));

  private final IkeKeys sender = IkeKeys.generate(RANDOM);
  private final IkeKeys reader = IkeKeys.generate(RANDOM);
  private final LanAnnouncementCipher cipher = cipherFor(sender, reader.ikeKey());

  @Test
  void recipientDecryptsAnnouncement() {
    assertThat(cipherFor(reader, sender.ikeKey()).decrypt(single(cipher.encrypt(PLAINTEXT))))
        .isEqualTo(PLAINTEXT);
  }

  @Test
  void nonRecipientCannotDecrypt() {
    var other = IkeKeys.generate(RANDOM);
    var encrypted = single(cipher.encrypt(PLAINTEXT));
    assertThat(cipherFor(other, sender.ikeKey(), reader.ikeKey()).decrypt(encrypted)).isNull();
    assertThat(new String(encrypted.toArray(), StandardCharsets.ISO_8859_1))
        .doesNotContain("grant");
  }

  @Test
  void revokedNodeCanNeitherReadNorSend() {
    var revoked = IkeKeys.generate(RANDOM);
    var peerCipher = cipherFor(revoked, sender.ikeKey());
    var before = cipher.withRecipients(List.of(reader.ikeKey(), revoked.ikeKey()));
    assertThat(peerCipher.decrypt(single(before.encrypt(PLAINTEXT)))).isEqualTo(PLAINTEXT);

    var after = before.withRecipients(List.of(reader.ikeKey()));
    assertThat(peerCipher.decrypt(single(after.encrypt(PLAINTEXT)))).isNull();
    assertThat(after.decrypt(single(peerCipher.encrypt(PLAINTEXT)))).isNull();
    assertThat(cipherFor(reader, sender.ikeKey()).decrypt(single(after.encrypt(PLAINTEXT))))
        .isEqualTo(PLAINTEXT);
  }

  @Test
  void splitsManyRecipientsAcrossDatagrams() {
    var readers = new ArrayList<IkeKeys>();
    for (int i = 0; i < 2 * LanAnnouncementCipher.MAX_RECIPIENTS + 1; i++) {
      readers.add(IkeKeys.generate(RANDOM));
    }
    var encrypted =
        cipher.withRecipients(readers.stream().map(IkeKeys::ikeKey).toList()).encrypt(PLAINTEXT);

    assertThat(encrypted).hasSize(3);
    for (var each : readers) {
      var peerCipher = cipherFor(each, sender.ikeKey());
      assertThat(encrypted.stream().map(peerCipher::decrypt).filter(PLAINTEXT::equals)).hasSize(1);
    }
  }

  @Test
  void skipsInvalidRecipientKey() {
    var invalidKey = new IkeKey(Bytes.of(new byte[91]));
    assertThat(cipherFor(sender, invalidKey, reader.ikeKey()).encrypt(PLAINTEXT)).hasSize(1);
    assertThat(cipherFor(sender, invalidKey).encrypt(PLAINTEXT)).isEmpty();
  }

  @Test
  void rejectsModifiedOrTruncatedDatagram() {
    byte[] encrypted = single(cipher.encrypt(PLAINTEXT)).toArray();
    var peerCipher = cipherFor(reader, sender.ikeKey());
    for (int bit = 0; bit < encrypted.length * 8; bit++) {
      byte[] changed = encrypted.clone();
      changed[bit / 8] ^= (byte) (1 << bit % 8);
      assertThat(peerCipher.decrypt(Bytes.of(changed))).as("bit %d", bit).isNull();
    }
    for (int length = 0; length < encrypted.length; length++) {
      assertThat(peerCipher.decrypt(Bytes.of(Arrays.copyOf(encrypted, length)))).isNull();
    }
  }

  private static Bytes single(List<Bytes> datagrams) {
    assertThat(datagrams).hasSize(1);
    return datagrams.getFirst();
  }

  private static LanAnnouncementCipher cipherFor(IkeKeys own, IkeKey... readers) {
    return LanAnnouncementCipher.of(own.privateKey(), RANDOM).withRecipients(List.of(readers));
  }
}
