# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors

# Unit tests of alert rules, for 'promtool test rules'.
rule_files: [../chart/monitoring/alerts.yaml]
tests:
- interval: 1m
  input_series:
  - { series: 'selvedge_intent_unconfirmed_objects{instance="cloud1"}', values: 0x9 3x14 0x10 }
  - { series: 'selvedge_intent_unreadable{instance="cloud1"}', values: 0x9 1x14 0x10 }
  alert_rule_test:
  - { alertname: SelvedgeConfirmationRequired, eval_time: 14m }
  - alertname: SelvedgeConfirmationRequired
    eval_time: 16m
    exp_alerts:
    - exp_labels: { severity: critical, instance: cloud1 }
      exp_annotations:
        summary: The deletion or change of 3 objects is blocked until you confirm it
        description: Deleted objects may still allow traffic. Run 'kubectl describe fabric' to see the objects and the command that confirms the change.
  - { alertname: SelvedgeConfirmationRequired, eval_time: 26m }
  - { alertname: SelvedgeIntentUnreadable, eval_time: 19m }
  - alertname: SelvedgeIntentUnreadable
    eval_time: 21m
    exp_alerts:
    - exp_labels: { severity: warning, instance: cloud1 }
      exp_annotations:
        summary: cloud1 cannot read the desired state
        description: The previous desired state remains in effect, so changes and deletions are not applied. Run 'selvedge doctor' to see the cause.
  - { alertname: SelvedgeIntentUnreadable, eval_time: 26m }
