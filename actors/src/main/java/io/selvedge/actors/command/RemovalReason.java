// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.command;

/** Why a node is wanted no more. */
public enum RemovalReason {
    /** Somebody revoked its keys: a machine may yet join in its place. */
    REVOKED,
    /** No manifest has it. */
    UNDECLARED
}
