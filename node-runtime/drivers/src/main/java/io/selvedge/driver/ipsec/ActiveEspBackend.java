// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.driver.ipsec;

import org.jspecify.annotations.Nullable;

/**
 * The ESP backend with which an IKE daemon was started.
 *
 * @param fallbackReason why a backend that the settings prefer is not used, on one line; null if
 *     there is no such backend
 */
public record ActiveEspBackend(EspBackend backend, @Nullable String fallbackReason) {
  static final String KERNEL_LOST = "kernel ESP is no longer available: ";

  /** Returns whether the daemon had used kernel ESP before it fell back. */
  boolean hasLostKernel() {
    return fallbackReason != null && fallbackReason.startsWith(KERNEL_LOST);
  }

  /** Returns the selection of a less preferred backend, with one more reason. */
  ActiveEspBackend fallBackTo(EspBackend next, String reason) {
    var line = reason.strip().replaceAll("\\s+", " ");
    return new ActiveEspBackend(next, fallbackReason == null ? line : fallbackReason + "; " + line);
  }

  /** Returns whether the daemon encrypts in userspace because a preferred backend failed. */
  public boolean isFallback() {
    return backend.isInDaemon() && fallbackReason != null;
  }

  /** Returns whether a daemon with this backend may continue to run under a setting. */
  boolean satisfies(EspBackend configured) {
    return switch (configured) {
      case KERNEL, LIBIPSEC -> backend == configured;
      case USERSPACE -> backend == configured || isFallback();
      case AUTO -> !backend.isInDaemon() || isFallback();
    };
  }
}
