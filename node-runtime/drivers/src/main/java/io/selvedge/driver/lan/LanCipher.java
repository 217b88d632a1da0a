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
 * <p>Each datagram is encrypted with a random key and has one slot per recipient. A slot contains the datagram key, encrypted with a pairwise key derived from the IKE keys of the sender and the recipient (ECDH, then HKDF, RFC 5869). There is therefore no site-wide key that could leak or need rotation. Decryption proves only that a neighbor sent the datagram; the signed records inside identify their authors.
 */
public final class LanCipher {
    /**
     * The maximum number of recipients per datagram, which keeps datagrams small enough to avoid fragmentation on any LAN.
     */
    static final int SEATS = 12;

    private static final byte[] CONTEXT = "selvedge lan 2".getBytes(StandardCharsets.US_ASCII);
    private static final int NONCE_SIZE = 12;
    private static final int KEY_SIZE = 16;
    private static final int TAG_SIZE = 16;
    private static final int SEAT_SIZE = Long.BYTES + KEY_SIZE + TAG_SIZE;

    private final PrivateKey own;
    private final SecureRandom random;
    private final Map<IkeKey, Pair> readers;
    private final Map<Long, Pair> byName;

    /**
     * The secret that two nodes derive from their IKE keys: the ID of their recipient slot, and the key that encrypts the slot.
     */
    private record Pair(long name, SecretKeySpec key) {}

    private LanCipher(PrivateKey own, SecureRandom random, Map<IkeKey, Pair> readers) {
        this.own = own;
        this.random = random;
        this.readers = readers;
        this.byName = new HashMap<>();
        readers.values().forEach(pair -> byName.put(pair.name(), pair));
    }

    /**
     * Returns a cipher for this node's private key that has no recipients yet.
     */
    public static LanCipher of(PrivateKey own, SecureRandom random) {
        return new LanCipher(own, random, Map.of());
    }

    /**
     * Returns a cipher that encrypts for exactly the given public keys and accepts announcements from their owners.
     */
    public LanCipher readBy(Collection<IkeKey> keys) {
        var pairs = new HashMap<IkeKey, Pair>();
        for (var key : keys) {
            var known = readers.get(key);
            var pair = known == null ? pair(key) : known;
            if (pair != null) {
                pairs.put(key, pair);
            }
        }
        return new LanCipher(own, random, pairs);
    }

    /**
     * Encrypts an announcement into as many datagrams as are needed to cover all recipients.
     */
    List<Bytes> seal(Bytes announcement) {
        var pairs = List.copyOf(readers.values());
        var datagrams = new ArrayList<Bytes>();
        for (int first = 0; first < pairs.size(); first += SEATS) {
            var some = pairs.subList(first, Math.min(pairs.size(), first + SEATS));
            datagrams.add(seal(announcement, some));
        }
        return datagrams;
    }

    private Bytes seal(Bytes announcement, List<Pair> pairs) {
        byte[] nonce = new byte[NONCE_SIZE];
        random.nextBytes(nonce);
        byte[] key = new byte[KEY_SIZE];
        random.nextBytes(key);
        var head = ByteBuffer.allocate(1 + NONCE_SIZE + pairs.size() * SEAT_SIZE);
        head.put((byte) pairs.size()).put(nonce);
        try {
            for (var pair : pairs) {
                var seat = cipher(Cipher.ENCRYPT_MODE, pair.key(), nonce, CONTEXT);
                head.putLong(pair.name()).put(seat.doFinal(key));
            }
            var body = cipher(Cipher.ENCRYPT_MODE, aes(key), nonce, head.array());
            byte[] sealed = body.doFinal(announcement.toArray());
            return Bytes.of(
                    ByteBuffer.allocate(head.capacity() + sealed.length)
                            .put(head.array())
                            .put(sealed)
                            .array());
        } catch (GeneralSecurityException everyJavaHasIt) {
            throw new AssertionError(everyJavaHasIt);
        }
    }

    /**
     * Decrypts a datagram. Returns null if it is invalid or was not encrypted for this node by a known neighbor.
     */
    @Nullable Bytes open(Bytes datagram) {
        byte[] bytes = datagram.toArray();
        int seats = bytes.length == 0 ? 0 : bytes[0];
        int head = 1 + NONCE_SIZE + seats * SEAT_SIZE;
        if (seats < 1 || seats > SEATS || bytes.length < head + TAG_SIZE) {
            return null;
        }
        byte[] nonce = Arrays.copyOfRange(bytes, 1, 1 + NONCE_SIZE);
        for (int at = 1 + NONCE_SIZE; at < head; at += SEAT_SIZE) {
            var pair = byName.get(ByteBuffer.wrap(bytes).getLong(at));
            if (pair != null) {
                return open(bytes, head, nonce, pair, at + Long.BYTES);
            }
        }
        return null;
    }

    private static @Nullable Bytes open(byte[] bytes, int head, byte[] nonce, Pair pair, int at) {
        try {
            var seat = cipher(Cipher.DECRYPT_MODE, pair.key(), nonce, CONTEXT);
            var key = aes(seat.doFinal(bytes, at, KEY_SIZE + TAG_SIZE));
            var body = cipher(Cipher.DECRYPT_MODE, key, nonce, Arrays.copyOf(bytes, head));
            return Bytes.of(body.doFinal(bytes, head, bytes.length - head));
        } catch (GeneralSecurityException notOurs) {
            return null;
        }
    }

    /**
     * Derives the secret shared with another node. Returns null if the keys are incompatible, for example because they use different curves.
     */
    private @Nullable Pair pair(IkeKey other) {
        try {
            var spki = new X509EncodedKeySpec(other.spki().toArray());
            var agreement = KeyAgreement.getInstance("ECDH");
            agreement.init(own);
            agreement.doPhase(KeyFactory.getInstance("EC").generatePublic(spki), true);
            var made =
                    HKDFParameterSpec.ofExtract()
                            .addIKM(agreement.generateSecret())
                            .thenExpand(CONTEXT, Long.BYTES + KEY_SIZE);
            var secret = ByteBuffer.wrap(KDF.getInstance("HKDF-SHA256").deriveData(made));
            long name = secret.getLong();
            byte[] key = new byte[KEY_SIZE];
            secret.get(key);
            return new Pair(name, aes(key));
        } catch (GeneralSecurityException unfit) {
            return null;
        }
    }

    private static SecretKeySpec aes(byte[] key) {
        return new SecretKeySpec(key, "AES");
    }

    /**
     * Creates an AES-GCM cipher (NIST SP 800-38D).
     */
    private static Cipher cipher(int mode, SecretKeySpec key, byte[] nonce, byte[] context)
            throws GeneralSecurityException {
        var cipher = Cipher.getInstance("AES/GCM/NoPadding");
        cipher.init(mode, key, new GCMParameterSpec(TAG_SIZE * Byte.SIZE, nonce));
        cipher.updateAAD(context);
        return cipher;
    }
}
