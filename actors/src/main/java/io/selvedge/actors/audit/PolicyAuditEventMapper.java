// SPDX-License-Identifier: Apache-2.0
// Copyright the Selvedge authors
package io.selvedge.actors.audit;

import static io.selvedge.actors.audit.AuditEventMapper.summarize;

import io.selvedge.actors.policy.PolicyEntity;
import io.selvedge.actors.policy.PolicyEntityEvent;

/** Converts the changes of network policies to audit events. */
final class PolicyAuditEventMapper {
  private PolicyAuditEventMapper() {}

  static AuditEventMapper read(PolicyEntityEvent event) {
    return switch (event) {
      case PolicyEntityEvent.PolicyAdded(var title, _) ->
          title.equals(PolicyEntity.ENFORCEMENT)
              ? switched("enabled")
              : summarize(title + " was added");
      case PolicyEntityEvent.PolicyDeleted(var title) ->
          title.equals(PolicyEntity.ENFORCEMENT)
              ? switched("disabled")
              : summarize(title + " was deleted");
      case PolicyEntityEvent.PolicyChanged(var title, _) -> summarize(title + " was changed");
      default -> summarize(event.toString());
    };
  }

  /** Returns the SQL pattern that matches the summaries of the policy with the given name. */
  static String summaryPattern(String name) {
    return "%NetworkPolicy " + name.replaceAll("[\\\\%_]", "\\\\$0") + " was %";
  }

  private static AuditEventMapper switched(String state) {
    return summarize("enforcement of network policies is " + state).asEvent("enforcement-" + state);
  }
}
