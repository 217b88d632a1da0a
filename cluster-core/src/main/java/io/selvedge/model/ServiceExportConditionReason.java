// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.model;

/**
 * The reason and message of a Kubernetes condition of an exported Service.
 *
 * @param reason a word such as {@code PortConflict}
 */
public record ServiceExportConditionReason(String reason, String message) {}
