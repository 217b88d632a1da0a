// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.membership;

import akka.actor.ActorSystem;
import akka.actor.setup.Setup;
import io.selvedge.model.IkeKey;
import io.selvedge.model.IpAddress;
import java.util.function.BiPredicate;

/**
 * Decides whether the holder of a certificate from the fabric's CA still belongs to the fabric. All
 * TLS ports and clients of an actor system get the check from the system's setup. Thread-safe.
 */
public final class TlsPeerAuthorizer extends Setup {
  private final BiPredicate<IpAddress, IkeKey> accepts;

  /**
   * Creates a check.
   *
   * @param accepts tests a certificate's fabric address and key; called for every TLS record, so it
   *     must be fast
   */
  public TlsPeerAuthorizer(BiPredicate<IpAddress, IkeKey> accepts) {
    this.accepts = accepts;
  }

  static TlsPeerAuthorizer of(ActorSystem system) {
    return system.settings().setup().get(TlsPeerAuthorizer.class).orElseThrow();
  }

  boolean accepts(IpAddress address, IkeKey key) {
    return accepts.test(address, key);
  }
}
