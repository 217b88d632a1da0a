// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.sharding;

import akka.actor.ExtendedActorSystem;
import akka.serialization.SerializerWithStringManifest;
import akka.serialization.jackson.JacksonCborSerializer;
import io.selvedge.model.Bytes;
import io.selvedge.model.Digests;
import java.io.NotSerializableException;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Arrays;

/**
 * Serializes each {@link HmacAuthenticatedMessage} as CBOR, authenticated with HMAC-SHA256 (RFC
 * 2104) under a key that only cloud nodes have. Edges are members of the same Akka cluster and
 * could otherwise send arbitrary commands to entities. A message without a valid HMAC is dropped
 * before it is deserialized.
 */
public final class HmacSerializer extends SerializerWithStringManifest {
  /** The name of the setting that contains the hex-encoded HMAC key. */
  static final String KEY_SETTING = "selvedge.sharding.hmac-key";

  private static final int HMAC_SIZE = 32;

  private final JacksonCborSerializer inner;
  private final byte[] key;

  /**
   * Creates the serializer. Akka calls this constructor with the name of the serialization binding.
   */
  public HmacSerializer(ExtendedActorSystem system, String binding) {
    this.inner = new JacksonCborSerializer(system, binding);
    var hex = system.settings().config().getString(KEY_SETTING);
    this.key = Bytes.ofHex(hex).toArray();
  }

  @Override
  public int identifier() {
    return inner.identifier();
  }

  @Override
  public String manifest(Object message) {
    return inner.manifest(message);
  }

  @Override
  public byte[] toBinary(Object message) {
    byte[] body = inner.toBinary(message);
    byte[] hmac = hmac(inner.manifest(message), body);
    byte[] bytes = Arrays.copyOf(hmac, HMAC_SIZE + body.length);
    System.arraycopy(body, 0, bytes, HMAC_SIZE, body.length);
    return bytes;
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) throws NotSerializableException {
    if (bytes.length < HMAC_SIZE) {
      throw new NotSerializableException("rejected a message to an entity: the HMAC is missing");
    }
    byte[] body = Arrays.copyOfRange(bytes, HMAC_SIZE, bytes.length);
    byte[] received = Arrays.copyOf(bytes, HMAC_SIZE);
    if (!MessageDigest.isEqual(received, hmac(manifest, body))) {
      throw new NotSerializableException("rejected a message to an entity: the HMAC is invalid");
    }
    return inner.fromBinary(body, manifest);
  }

  private byte[] hmac(String manifest, byte[] body) {
    var mac = Digests.hmacSha256(key);
    mac.update(manifest.getBytes(StandardCharsets.UTF_8));
    mac.update((byte) 0);
    return mac.doFinal(body);
  }
}
