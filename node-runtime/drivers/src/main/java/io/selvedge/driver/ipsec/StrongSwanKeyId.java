// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.model.IkeKey;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/**
 * Computes strongSwan's ID for a public key: the hexadecimal SHA-1 hash of the subjectPublicKey
 * bits (RFC 5280, 4.2.1.2, method 1). The ID is used only for lookups, not for authentication.
 */
final class StrongSwanKeyId {
  private static final int SEQUENCE = 0x30;
  private static final int BIT_STRING = 0x03;

  private StrongSwanKeyId() {}

  static String of(IkeKey key) {
    var info = ByteBuffer.wrap(key.spki().toArray());
    try {
      readHeader(info, SEQUENCE);
      int algorithm = readHeader(info, SEQUENCE);
      info.position(info.position() + algorithm);
      byte[] bits = new byte[readHeader(info, BIT_STRING) - 1];
      info.get();
      info.get(bits);
      return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-1").digest(bits));
    } catch (BufferUnderflowException
        | NegativeArraySizeException
        | IllegalArgumentException malformed) {
      throw new IllegalArgumentException(
          "the key is not a valid DER SubjectPublicKeyInfo: " + key, malformed);
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError(impossible);
    }
  }

  /** Reads the header of a DER element and returns the length of its content in bytes. */
  private static int readHeader(ByteBuffer der, int tag) {
    int found = Byte.toUnsignedInt(der.get());
    if (found != tag) {
      throw new IllegalArgumentException("expected DER tag " + tag + " but found " + found);
    }
    int length = Byte.toUnsignedInt(der.get());
    if (length < 0x80) {
      return length;
    }
    int value = 0;
    for (int i = 0; i < (length & 0x7f); i++) {
      value = value << 8 | Byte.toUnsignedInt(der.get());
    }
    return value;
  }
}
