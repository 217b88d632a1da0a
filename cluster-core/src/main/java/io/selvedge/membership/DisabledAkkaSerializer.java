// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ExtendedActorSystem;
import akka.serialization.SerializerWithStringManifest;
import com.typesafe.config.ConfigUtil;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A placeholder for an Akka serializer that {@link EdgeAkkaSerializerConfig} has disabled on an
 * edge node. No class is bound to the placeholder. Messages that other nodes broadcast to all
 * cluster members are deserialized as {@link #IGNORED_MESSAGE}, which no actor receives.
 */
public final class DisabledAkkaSerializer extends SerializerWithStringManifest {
  /**
   * The configuration path that maps the name of each disabled serializer to its original Akka
   * serializer id.
   */
  static final String IDENTIFIERS = "selvedge.absent-serializers";

  static final String IGNORED_MESSAGE = "ignored: message is for cloud nodes only";

  /**
   * Generates ids for disabled serializers that have no configured id. Akka requires unique ids and
   * reserves those below 40.
   */
  private static final AtomicInteger NEXT_ID = new AtomicInteger(-2_000_000);

  private final int identifier;

  /**
   * Creates the placeholder for the named serializer. Akka calls this constructor by reflection.
   */
  public DisabledAkkaSerializer(ExtendedActorSystem system, String name) {
    super();
    var config = system.settings().config();
    var path = IDENTIFIERS + "." + ConfigUtil.quoteString(name);
    identifier = config.hasPath(path) ? config.getInt(path) : NEXT_ID.getAndDecrement();
  }

  @Override
  public int identifier() {
    return identifier;
  }

  @Override
  public String manifest(Object message) {
    return "";
  }

  @Override
  public byte[] toBinary(Object message) {
    throw new UnsupportedOperationException(
        "cannot serialize "
            + message.getClass()
            + ": its serializer is enabled only on cloud nodes");
  }

  @Override
  public Object fromBinary(byte[] bytes, String manifest) {
    return IGNORED_MESSAGE;
  }
}
