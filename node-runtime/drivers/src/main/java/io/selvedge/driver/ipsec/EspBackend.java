// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import io.selvedge.model.EnumNames;

/**
 * Selects whether ESP packets are encrypted in the kernel or in userspace. All backends use the
 * same wire format: ESP in UDP (RFC 3948).
 */
public enum EspBackend {
  /** Encrypts in the kernel with XFRM, using a dedicated XFRM interface. */
  KERNEL,
  /**
   * Encrypts in the IKE daemon with Selvedge's ESP plugin, using a TUN device. As a setting, it
   * falls back to {@link #LIBIPSEC} if the daemon lacks the plugin.
   */
  USERSPACE,
  /** Encrypts in the IKE daemon with strongSwan's slower libipsec, using a TUN device. */
  LIBIPSEC,
  /**
   * Encrypts in the kernel if the kernel supports it. Each start of a daemon tries it again, but a
   * running daemon is not replaced, because that would interrupt its tunnels.
   */
  AUTO;

  /** Returns whether the IKE daemon itself encrypts, using a TUN device. */
  public boolean isInDaemon() {
    return this == USERSPACE || this == LIBIPSEC;
  }

  /**
   * Parses the value of the ipsec.backend setting.
   *
   * @throws IllegalArgumentException if the value is unknown; the message lists the valid values
   */
  public static EspBackend parse(String backend) {
    for (var each : values()) {
      if (each.toString().equals(backend)) {
        return each;
      }
    }
    throw new IllegalArgumentException(
        "invalid value '%s' for ipsec.backend; use auto, kernel, userspace or libipsec"
            .formatted(backend));
  }

  @Override
  public String toString() {
    return EnumNames.lower(this);
  }
}
