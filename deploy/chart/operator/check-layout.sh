#!/bin/sh
# Rejects an upgrade that would lose the authority's state or expose its keys. LAYOUT, NODES and DATABASE
# describe the new release, and the variables with the prefix OLD_ describe the installed release.
reject() { echo "$1; see docs/how-to/high-availability.md" >&2; exit 1; }
[ -n "${OLD_NODES-}" ] || exit 0
[ "${OLD_LAYOUT-},${LAYOUT-}" != separate,combined ] ||
  reject "an upgrade cannot clear cluster.authorityNode, because a connector must not get the authority's keys"
remaining=
IFS=, # The image has no tr.
for node in $OLD_NODES; do
  case ",${NODES-}," in *",$node,"*) remaining=$node ;; esac
done
if [ -z "$remaining" ]; then
  [ "${RESTORE-}" = "${NODES%%,*}" ] ||
    reject "an upgrade cannot replace all authority nodes ($OLD_NODES) at once: add the new nodes first, or add --set cluster.restoreNode=${NODES%%,*} and then restore a backup there"
elif [ -n "${OLD_DATABASE-}" ] && [ -z "${DATABASE-}" ]; then
  reject "an upgrade cannot clear cluster.databaseSecret, because the authority's state is in that database"
elif [ -z "${OLD_DATABASE-}" ] && [ "$NODES" != "$OLD_NODES" ]; then
  reject "the authority must move to PostgreSQL before it gets more nodes: first upgrade with only --database-secret (cluster.databaseSecret), and then add the nodes"
fi
