#!/bin/bash
# Usage: guard.sh BOOT_FILTER
# Keeps a host closed while its node agent is stopped, whatever other programs do to the firewall and the routes.
filter=$1 table=$RUNTIME_DIRECTORY/table.nft

# Copies the chain that drops unencrypted pod packets into a table with the flag 'owner'. Such a table
# survives 'nft flush ruleset', and disappears with the process that has created it.
{
  echo 'table inet selvedge-guard { flags owner;'
  sed -n '/^\t\(set\|counter\) /p; /^\tchain cleartext_guard /,/^\t}/p' "$filter"
  echo '}'
  sed -n 's/^add element inet selvedge /add element inet selvedge-guard /p' "$filter"
} | sed '/ hook postrouting /a oifname "tunl-selvedge" accept' >"$table" # The boot filter lacks the overlay.
if nft --check -f "$table"; then
  { echo "include \"$table\"" && exec sleep infinity; } | nft --interactive >/dev/null &
  until nft --terse list table inet selvedge-guard &>/dev/null; do sleep 0.02; done
else
  echo "failed to lock the firewall, which needs Linux 5.12; it is only restored after a deletion" >&2
fi
systemd-notify --ready

# Loads the boot filter when the agent's tables are gone, because the tunnels would pass any traffic.
nft monitor tables | while :; do
  if [[ $(nft --terse list chain inet selvedge cleartext_guard 2>&1) != *clear_dropped* ]]; then
    nft -f "$filter" && echo "another program deleted the firewall; peers are blocked until the node agent starts"
  fi
  [ ! -e "$filter.policy" ] || nft -f "$filter.policy" 2>/dev/null # changes nothing if its tables exist
  read -rt 5 || [ $? -gt 128 ] || sleep 1
done
