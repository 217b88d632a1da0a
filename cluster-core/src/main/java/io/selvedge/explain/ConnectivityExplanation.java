// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.explain;

import java.util.Comparator;
import java.util.List;

/**
 * The result of diagnosing pod connectivity from one node to another, as seen by the source node.
 * It is a chain of checks (links) in which each check depends on the previous ones. After a failed
 * check, checks that cannot be evaluated are omitted.
 */
public record ConnectivityExplanation(String from, String to, List<CheckResult> links) {
  /** The suggested fix while the diagnosis of a failure is still running. */
  static final String DIAGNOSIS_PENDING =
      "the cause is still being diagnosed: try again in a few seconds";

  /**
   * Orders failed connectivity checks so that the most likely root cause is first. Checks that
   * identify a cause come before checks that only report a symptom, such as unanswered probes.
   * Among symptoms, those that are still being diagnosed come first.
   */
  public static final Comparator<CheckResult> BY_CAUSE =
      Comparator.comparing(CheckResult::isSymptom)
          .thenComparing(Comparator.comparing(CheckResult::isDiagnosisPending).reversed())
          .thenComparing(CheckResult::link);

  public ConnectivityExplanation {
    links = List.copyOf(links);
  }

  /** The requirements for pod traffic between two nodes, in the order in which they are checked. */
  public enum Requirement {
    /** Both nodes have a grant, so they belong to the fabric. */
    GRANT,
    /** Between clusters: the host has admitted both clusters. */
    ADMISSION,
    /** Between clusters that translate addresses: the addresses of the pods in each cluster. */
    TRANSLATION,
    /** Traffic between the pods of the two nodes is allowed. */
    COMMUNITY,
    /** Between clusters: the profile of each cluster lists the pod CIDRs of its member. */
    PROFILE,
    /** A direct or relayed path exists between the nodes. */
    PATH,
    /** An IKE SA is established on the path. */
    IKE,
    /** No firewall on the local host drops the packets. */
    FILTER,
    /** The kernel routes the packets towards the other node. */
    ROUTE,
    /** Probes that take the same path as pod traffic are answered. */
    PROBES,
    /** The network policies allow the connection. */
    POLICY
  }

  /** The outcome of one connectivity check. {@code OK} means that the check passed. */
  public enum CheckOutcome {
    OK,
    /** Traffic passes only partly, or may fail soon. */
    DEGRADED,
    FAILED,
    /** There is not enough information to evaluate the check yet. */
    UNKNOWN
  }

  /**
   * The result of one connectivity check.
   *
   * @param message a description of the result for the operator
   * @param records the signed records on which the result is based, each as {@code type
   *     subject@version}
   * @param fix the suggested fix; empty if the check passed or {@code message} already contains the
   *     fix
   */
  public record CheckResult(
      Requirement link, CheckOutcome state, String message, List<String> records, String fix) {
    public CheckResult {
      records = List.copyOf(records);
    }

    /**
     * Returns whether this result only reports a missing tunnel or unanswered probes, with a hint
     * about where to look for the cause.
     */
    boolean isSymptom() {
      return !fix.isEmpty()
          && (link == Requirement.PATH || link == Requirement.IKE || link == Requirement.PROBES);
    }

    boolean isDiagnosisPending() {
      return fix.equals(DIAGNOSIS_PENDING);
    }

    /**
     * Returns a copy marked as passed, for use when a live test has shown that packets get through.
     */
    public CheckResult asPassed() {
      return new CheckResult(link, CheckOutcome.OK, "packets are getting through now", records, "");
    }

    /**
     * Returns a copy of this check marked as failed, for use when a live test has shown that
     * packets are lost.
     */
    public CheckResult asFailed() {
      return new CheckResult(
          link,
          CheckOutcome.FAILED,
          "test packets are not being answered now; " + message,
          records,
          DIAGNOSIS_PENDING);
    }
  }
}
