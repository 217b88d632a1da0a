# SPDX-License-Identifier: Apache-2.0
# Copyright the Selvedge authors
#
# The program of the pods of 'selvedge connectivity test'. It runs in Bash without privileges, and uses only tools of the node images.
#   serve PORT...                  echoes TCP and UDP on each port
#   probe FILE SECONDS PROBE...    runs the probes, and writes one line "ID ok|fail DETAIL" for each probe to FILE
# A probe is "ID open|closed OPERATION HOST ARGUMENT". An open probe must succeed within SECONDS. A closed probe must never succeed.
# The expectation "closing" waits up to SECONDS for a new policy, and then behaves like "closed".
export LC_ALL=C

serve() {
  local config=/dev/shm/echo.$$.conf port family=IPv4
  [ ! -e /proc/net/if_inet6 ] || family=IPv6 # an IPv6 socket also accepts IPv4
  {
    printf 'defaults\n{\ninstances = 200\ncps = 1000 1\n}\n'
    for port; do
      printf 'service echo\n{\nid = %s\ntype = INTERNAL UNLISTED\nport = %s\nflags = %s NOLIBWRAP\nsocket_type = %s\nprotocol = %s\nwait = %s\n}\n' \
        "tcp$port" "$port" $family stream tcp no "udp$port" "$port" $family dgram udp yes
    done
  } >"$config"
  ulimit -n 1024 # xinetd sizes its tables by this limit, which is very high in some containers
  # xinetd looks up the name of each client. The echo must not depend on DNS, so the resolver sends no queries.
  RES_OPTIONS=attempts:0 exec xinetd -dontfork -f "$config"
}

# PROTOCOL HOST PORT BYTES ATTEMPTS SECONDS: sends random text, and expects the same text in return.
exchange() {
  local sent=$SRANDOM$SRANDOM received i
  while [ ${#sent} -lt "$4" ]; do sent+=$sent; done
  sent=${sent:0:$4-1}
  exec 3<>"/dev/$1/$2/$3" || return
  for ((i = 0; i < $5; i++)); do
    cat <<<"$sent" >&3 # cat writes a datagram with one system call
    read -r -N "$4" -t "$6" received <&3
    [ "$received" != "$sent"$'\n' ] || return 0
  done
  echo "${#received} of $4 bytes were echoed"
  return 1
}

tcp() { exchange tcp "$1" "$2" 32 1 2; }
udp() { exchange udp "$1" "$2" "${3-32}" 4 0.5; } # retransmits, because xinetd discards datagrams that arrive while it is busy

bulk() { # HOST PORT: echoes 256 KiB. The blocks are small enough for a pipe, because Bash cannot write temporary files here.
  local block=$SRANDOM$SRANDOM received i
  while [ ${#block} -lt 32768 ]; do block+=$block; done
  block=${block:0:32768}
  exec 3<>"/dev/tcp/$1/$2" || return
  for i in {1..8}; do printf %s "$block"; done >&3 2>&- &
  trap "kill $! 2>&-" EXIT
  for i in {0..7}; do
    received=$(timeout --foreground 8 head -c 32768 <&3) # the built-in read needs so much CPU time that a busy node times out
    [ "$received" = "$block" ] || { echo "the transfer stalled after $((i * 32768 + ${#received})) of 262144 bytes"; return 1; }
  done
}

path_mtu() { # HOST: prints the MTU that the kernel currently uses, up to the size that xinetd can echo
  local route
  route=$(ip route get "$1") || return
  [[ $route =~ \ mtu\ (lock\ )?([0-9]+) ]] || { [[ $route =~ \ dev\ ([^ ]+) ]] && [[ $(ip link show dev "${BASH_REMATCH[1]}") =~ ( )mtu\ ([0-9]+) ]]; } || return
  echo $((BASH_REMATCH[2] < 2000 ? BASH_REMATCH[2] : 2000))
}

# HOST PORT: echoes a datagram that fills the MTU. Linux sets Don't Fragment on it. If a router reports a smaller
# MTU, Linux adapts the next datagram, so only a path that drops large packets without a report fails.
mtu() {
  local size headers=28
  [[ $1 != *:* ]] || headers=48
  size=$(path_mtu "$1") || return
  udp "$1" "$2" $((size - headers)) >/dev/null 2>&1 || { echo "packets of $size bytes are lost"; return 1; }
  echo "$(path_mtu "$1") bytes"
}

dns() { # NAME ADDRESS: expects the address among the answers
  local address rest found=
  while read -r address rest; do
    [ "$address" != "$2" ] || return 0
    found=$address
  done <<<"$(getent ahosts "$1")"
  echo "${found:+resolved to $found instead of $2}"
  [ -n "$found" ] || echo "the name was not resolved"
  return 1
}

attempt() { # OPERATION HOST ARGUMENT: sets $detail. A child process runs the operation, because Bash has no connect timeout.
  local limit=4 status
  [[ $1 != bulk && $1 != dns ]] || limit=20
  detail=$(timeout $limit bash -c '"$@"' probe "$@" 2>&1)
  status=$?
  detail=${detail##*$'\n'} detail=${detail##*: }
  [ $status != 124 ] || detail="no response within $limit s"
  return $status
}

run() { # SECONDS ID EXPECTATION OPERATION HOST ARGUMENT
  local deadline=$((SECONDS + $1)) id=$2 expectation=$3 detail failures=0
  shift 3
  if [ "$expectation" = open ]; then
    until attempt "$@"; do
      [ $SECONDS -lt $deadline ] || { echo "$id fail ${detail:0:70}"; return; }
      sleep 1
    done
    echo "$id ok ${detail:0:70}"
    return
  fi
  while [ $failures -lt 3 ]; do
    if attempt "$@"; then
      [[ $expectation = closing && $SECONDS -lt $deadline ]] || { echo "$id fail the server responded"; return; }
      failures=0
      sleep 1
    else
      failures=$((failures + 1))
    fi
  done
  echo "$id ok"
}

probe() { # runs the open probes first, so that the pod's network is known to work before the other probes start
  local file=$1 seconds=$2 each
  shift 2
  export -f exchange tcp udp bulk path_mtu mtu dns
  set -f
  {
    for each; do [[ $each != *" open "* ]] || run "$seconds" $each & done
    wait
    for each; do [[ $each = *" open "* ]] || run "$seconds" $each & done
    wait
  } | cat >"$file"
}

"$@"
