// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/** A transport protocol whose ports a network policy can select. */
public enum TransportProtocol {
  TCP,
  UDP,
  SCTP
}
