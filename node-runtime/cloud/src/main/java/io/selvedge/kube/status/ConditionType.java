// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.kube.status;

/** The types of status condition that Selvedge sets on Kubernetes objects. */
enum ConditionType {
  /** Indicates whether the whole spec of the object is valid and in effect. */
  ACCEPTED("Accepted"),
  /** Indicates on the Fabric whether a deletion or change is blocked until a user confirms it. */
  CONFIRMATION_REQUIRED("ConfirmationRequired"),
  /** Indicates on a Cluster, or on the Fabric of a member, whether it is in the cluster set. */
  JOINED("Joined"),
  /** Is present on a Community while it selects by a label that a node can set on itself. */
  LABELS_PROTECTED("LabelsProtected"),
  /** Indicates whether the tunnels that the object requires are healthy. */
  HEALTHY("Healthy"),

  /** Indicates whether this generation is in effect. Helm and Flux wait for it. */
  READY("Ready"),

  /**
   * Is present while this generation is rejected or its rollout is stopped, so that Flux and Helm
   * fail.
   */
  STALLED("Stalled");

  private final String typeName;

  ConditionType(String typeName) {
    this.typeName = typeName;
  }

  String typeName() {
    return typeName;
  }
}
