// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.lan;

import io.selvedge.model.Bytes;
import io.selvedge.model.IkeKey;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.spec.X509EncodedKeySpec;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.KDF;
import javax.crypto.KeyAgreement;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts LAN announcements so that only selected neighbors can read them. Immutable.
 *
 * <p>Each datagram is encrypted with a random key. Its header has one entry (slot) per recipient,
 * which contains that key encrypted with a pairwise key. The pairwise key is derived from the IKE
 * keys of the sender and the recipient (ECDH, then HKDF, RFC 5869). There is therefore no site-wide
 * key that could leak or need rotation. Decryption proves only that a neighbor sent the datagram;
 * the signed records inside identify their authors.
 */
public final class LanAnnouncementCipher {
  /**
   * The maximum number of recipients per datagram, which keeps datagrams small enough to avoid
   * fragmentation on any LAN.
   */
  static final int MAX_RECIPIENTS = 12;

  private static final byte[] CONTEXT = "selvedge lan 2".getBytes(StandardCharsets.US_ASCII);
  private static final int NONCE_SIZE = 12;
  private static final int KEY_SIZE = 16;
  private static final int TAG_SIZE = 16;
  private static final int SLOT_SIZE = Long.BYTES + KEY_SIZE + TAG_SIZE;

  private final PrivateKey privateKey;
  private final SecureRandom random;
  private final Map<IkeKey, PairwiseSecret> recipients;
  private final Map<Long, PairwiseSecret> bySlotId;

  /**
   * The secret that two nodes derive from their IKE keys to encrypt LAN announcements for each
   * other.
   *
   * @param slotId the id by which the recipient finds its entry in a datagram's header
   * @param key the AES key that encrypts the datagram's own key in that entry
   */
  private record PairwiseSecret(long slotId, SecretKeySpec key) {}

  private LanAnnouncementCipher(
      PrivateKey privateKey, SecureRandom random, Map<IkeKey, PairwiseSecret> recipients) {
    this.privateKey = privateKey;
    this.random = random;
    this.recipients = recipients;
    this.bySlotId = new HashMap<>();
    recipients.values().forEach(pair -> bySlotId.put(pair.slotId(), pair));
  }

  /** Returns a cipher for this node's private key that has no recipients yet. */
  public static LanAnnouncementCipher of(PrivateKey privateKey, SecureRandom random) {
    return new LanAnnouncementCipher(privateKey, random, Map.of());
  }

  /**
   * Returns a cipher that encrypts for exactly the given public keys and accepts announcements from
   * their owners.
   */
  public LanAnnouncementCipher withRecipients(Collection<IkeKey> keys) {
    var pairs = new HashMap<IkeKey, PairwiseSecret>();
    for (var key : keys) {
      var known = recipients.get(key);
      var pair = known == null ? pair(key) : known;
      if (pair != null) {
        pairs.put(key, pair);
      }
    }
    return new LanAnnouncementCipher(privateKey, random, pairs);
  }

  /** Encrypts an announcement into as many datagrams as are needed to cover all recipients. */
  List<Bytes> encrypt(Bytes announcement) {
    var pairs = List.copyOf(recipients.values());
    var datagrams = new ArrayList<Bytes>();
    for (int first = 0; first < pairs.size(); first += MAX_RECIPIENTS) {
      var batch = pairs.subList(first, Math.min(pairs.size(), first + MAX_RECIPIENTS));
      datagrams.add(encrypt(announcement, batch));
    }
    return datagrams;
  }

  private Bytes encrypt(Bytes announcement, List<PairwiseSecret> pairs) {
    byte[] nonce = new byte[NONCE_SIZE];
    random.nextBytes(nonce);
    byte[] key = new byte[KEY_SIZE];
    random.nextBytes(key);
    var header = ByteBuffer.allocate(1 + NONCE_SIZE + pairs.size() * SLOT_SIZE);
    header.put((byte) pairs.size()).put(nonce);
    try {
      for (var pair : pairs) {
        var slotCipher = cipher(Cipher.ENCRYPT_MODE, pair.key(), nonce, CONTEXT);
        header.putLong(pair.slotId()).put(slotCipher.doFinal(key));
      }
      var body = cipher(Cipher.ENCRYPT_MODE, aes(key), nonce, header.array());
      byte[] ciphertext = body.doFinal(announcement.toArray());
      return Bytes.of(
          ByteBuffer.allocate(header.capacity() + ciphertext.length)
              .put(header.array())
              .put(ciphertext)
              .array());
    } catch (GeneralSecurityException everyJavaHasIt) {
      throw new AssertionError(everyJavaHasIt);
    }
  }

  /**
   * Decrypts a datagram. Returns null if it is invalid or was not encrypted for this node by a
   * known neighbor.
   */
  @Nullable Bytes decrypt(Bytes datagram) {
    byte[] bytes = datagram.toArray();
    int slotCount = bytes.length == 0 ? 0 : bytes[0];
    int header = 1 + NONCE_SIZE + slotCount * SLOT_SIZE;
    if (slotCount < 1 || slotCount > MAX_RECIPIENTS || bytes.length < header + TAG_SIZE) {
      return null;
    }
    byte[] nonce = Arrays.copyOfRange(bytes, 1, 1 + NONCE_SIZE);
    for (int at = 1 + NONCE_SIZE; at < header; at += SLOT_SIZE) {
      var pair = bySlotId.get(ByteBuffer.wrap(bytes).getLong(at));
      if (pair != null) {
        return decrypt(bytes, header, nonce, pair, at + Long.BYTES);
      }
    }
    return null;
  }

  private static @Nullable Bytes decrypt(
      byte[] bytes, int header, byte[] nonce, PairwiseSecret pair, int at) {
    try {
      var slotCipher = cipher(Cipher.DECRYPT_MODE, pair.key(), nonce, CONTEXT);
      var key = aes(slotCipher.doFinal(bytes, at, KEY_SIZE + TAG_SIZE));
      var body = cipher(Cipher.DECRYPT_MODE, key, nonce, Arrays.copyOf(bytes, header));
      return Bytes.of(body.doFinal(bytes, header, bytes.length - header));
    } catch (GeneralSecurityException invalid) {
      return null;
    }
  }

  /**
   * Derives the secret shared with another node. Returns null if the keys are incompatible, for
   * example because they use different curves.
   */
  private @Nullable PairwiseSecret pair(IkeKey other) {
    try {
      var spki = new X509EncodedKeySpec(other.spki().toArray());
      var agreement = KeyAgreement.getInstance("ECDH");
      agreement.init(privateKey);
      agreement.doPhase(KeyFactory.getInstance("EC").generatePublic(spki), true);
      var parameters =
          HKDFParameterSpec.ofExtract()
              .addIKM(agreement.generateSecret())
              .thenExpand(CONTEXT, Long.BYTES + KEY_SIZE);
      var secret = ByteBuffer.wrap(KDF.getInstance("HKDF-SHA256").deriveData(parameters));
      long slotId = secret.getLong();
      byte[] key = new byte[KEY_SIZE];
      secret.get(key);
      return new PairwiseSecret(slotId, aes(key));
    } catch (GeneralSecurityException incompatible) {
      return null;
    }
  }

  private static SecretKeySpec aes(byte[] key) {
    return new SecretKeySpec(key, "AES");
  }

  /** Creates an AES-GCM cipher (NIST SP 800-38D). */
  private static Cipher cipher(int mode, SecretKeySpec key, byte[] nonce, byte[] context)
      throws GeneralSecurityException {
    var cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(mode, key, new GCMParameterSpec(TAG_SIZE * Byte.SIZE, nonce));
    cipher.updateAAD(context);
    return cipher;
  }
}
