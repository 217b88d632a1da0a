#!/usr/bin/env bash
# Usage: frameworks.sh kubeedge|openyurt|superedge DIRECTORY
# Tests Selvedge on a real edge framework: installation, traffic, Services, DNS, a partition, an offline reboot, an upgrade,
# an uninstall and a second installation. DIRECTORY contains the framework's binaries; extensions/NAME.sh lists them.
# OUTAGE=SECONDS sets the duration of each outage (default: 600). Requires root.
[ $# = 2 ] && [ -d "$2" ] && [[ $1 = @(kubeedge|openyurt|superedge) ]] || { sed -n '2,5s/^# //p' "$0" >&2; exit 2; }
FRAMEWORK_FILES="$(readlink -f "$2")" name=$1 outage=${OUTAGE-600}
. "$(dirname "$0")/../../deploy/validation/common.sh"
export FRAMEWORK_FILES SELVEDGE_LAB_EXTENSION=$PWD/multi-jvm-tests/kubernetes/extensions/$name.sh
. multi-jvm-tests/kubernetes/frameworks-steps.sh

install_selvedge
if [ "$name" != kubeedge ]; then check_with_kube_proxy; fi
check_traffic
if [ "$name" = kubeedge ]; then check_edgecore_restart; check_cloudcore_outage; fi
check_partition
check_offline_reboot
check_upgrade
check_reinstall
step "ALL CHECKS PASSED"
