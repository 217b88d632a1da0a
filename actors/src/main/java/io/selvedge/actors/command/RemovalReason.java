// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

/** The reason why a node was removed from the fabric. */
public enum RemovalReason {
  /** The node's keys were revoked. A host can still join again under the node's name. */
  REVOKED,
  /** No manifest declares the node any longer. */
  UNDECLARED
}
