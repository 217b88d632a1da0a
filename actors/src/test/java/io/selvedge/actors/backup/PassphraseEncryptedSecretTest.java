// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.selvedge.model.Bytes;
import java.security.SecureRandom;
import org.junit.jupiter.api.Test;

class PassphraseEncryptedSecretTest {
  private static final int LOW_COST = 16;
  private static final Bytes SECRET = Bytes.ofHex("00112233");
  private static final Bytes PURPOSE = Bytes.ofHex("aa");

  @Test
  void decryptsOnlyWithMatchingPassphraseAndPurpose() {
    var encrypted = encrypt();
    assertThat(encrypted.decrypt("weft".toCharArray(), PURPOSE)).contains(SECRET);
    assertThat(encrypted.decrypt("warp".toCharArray(), PURPOSE)).isEmpty();
    assertThat(encrypted.decrypt("weft".toCharArray(), SECRET)).isEmpty();
    assertThat(encrypted.sealed()).isNotEqualTo(encrypt().sealed());
  }

  @Test
  void rejectsModifiedOrTruncatedCiphertext() {
    var encrypted = encrypt();
    byte[] bytes = encrypted.sealed().toArray();
    bytes[0] ^= 1;
    var changed =
        new PassphraseEncryptedSecret(
            encrypted.cost(), encrypted.salt(), encrypted.nonce(), Bytes.of(bytes));
    assertThat(changed.decrypt("weft".toCharArray(), PURPOSE)).isEmpty();
    var truncated =
        new PassphraseEncryptedSecret(
            encrypted.cost(), encrypted.salt(), encrypted.nonce(), Bytes.of(new byte[3]));
    assertThat(truncated.decrypt("weft".toCharArray(), PURPOSE)).isEmpty();
  }

  @Test
  void rejectsExcessiveScryptCost() {
    assertThatThrownBy(
            () -> new PassphraseEncryptedSecret(1 << 24, PURPOSE, Bytes.of(new byte[12]), SECRET))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static PassphraseEncryptedSecret encrypt() {
    return PassphraseEncryptedSecret.encrypt(
        SECRET, "weft".toCharArray(), PURPOSE, new SecureRandom(), LOW_COST);
  }
}
