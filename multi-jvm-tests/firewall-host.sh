#!/usr/bin/env bash
# Usage: firewall-host.sh NAMESPACE_FILE
# Provides Debian's ufw and firewalld to one network namespace, with private files and a private D-Bus.
# There, the command start-firewalld returns when firewalld has loaded its rules.
# It prints "ready", and ends when its input is closed. To run a command, enter the namespaces of its child.
# The packages are only unpacked, because installing firewalld would enable it on this host.
set -euo pipefail
packages=$(readlink -m "$0/../../target/firewall-packages")

if [[ $1 != --inside ]]; then
  [[ $(stat -Lc %i "$1") != $(stat -Lc %i /proc/self/ns/net) ]] || { echo "$1 is the host's own network" >&2; exit 2; }
  mkdir -p "$packages"
  (
    cd "$packages"
    flock 9
    if [[ ! -e complete ]]; then
      apt-get -qq -o APT::Sandbox::User=root download firewalld ufw >&2
      for file in *.deb; do dpkg-deb -x "$file" .; done
      [[ ! -d lib ]] || cp -r lib usr
      cp usr/share/ufw/iptables/*.rules usr/share/ufw/ufw.conf etc/ufw
      touch complete
    fi
  ) 9<"$packages"
  exec nsenter "--net=$1" unshare --mount --pid --fork --kill-child --mount-proc "$0" --inside
fi

mount -t tmpfs none /run
mount -t tmpfs none /var/log
mkdir -p /run/dbus /run/{usr,etc}/{upper,work}
for directory in usr etc; do
  cp -a "$packages/$directory/." "/run/$directory/upper"
  mount -t overlay none -o "lowerdir=/$directory,upperdir=/run/$directory/upper,workdir=/run/$directory/work" "/$directory"
done
dbus-daemon --session --address=unix:path=/run/dbus/system_bus_socket --fork
cat >/usr/sbin/start-firewalld <<'END'
#!/bin/sh
firewalld && timeout 60 sh -c 'until firewall-cmd --state; do sleep 0.2; done'
END
chmod +x /usr/sbin/start-firewalld
echo ready
cat >/dev/null
