# Creates the host configuration that the FabEdge agent would create on edge3.
set -e
for directory in /opt/cni/bin /usr/lib/cni; do cp /run/debian-plugins/{bridge,host-local,loopback,portmap,bandwidth} $directory; done # containerd uses the second
cat >/etc/cni/net.d/fabedge.conflist <<END
{"cniVersion": "0.3.1", "name": "fabedge", "plugins": [
  {"type": "bridge", "bridge": "br-fabedge", "isDefaultGateway": true, "forceAddress": true, "hairpinMode": true, "mtu": 1400,
   "ipam": {"type": "host-local", "ranges": [[{"subnet": "10.244.3.0/24"}]]}},
  {"type": "portmap", "capabilities": {"portMappings": true}},
  {"type": "bandwidth", "capabilities": {"bandwidth": true}}]}
END
sysctl -qw net.ipv4.ip_forward=1
ipset create FABEDGE-REMOTE-CIDR hash:net
for peer in 10.96.0.0/16 10.244.0.0/24 10.250.1.0/24; do
  ipset add FABEDGE-REMOTE-CIDR $peer
  ip route add $peer via 192.168.50.1 table 220
done
iptables-restore --noflush <<END
*filter
:FABEDGE-FORWARD - [0:0]
-A FABEDGE-FORWARD -s 10.244.3.0/24 -j ACCEPT
-A FABEDGE-FORWARD -d 10.244.3.0/24 -j ACCEPT
-A FORWARD -j FABEDGE-FORWARD
COMMIT
*nat
:FABEDGE-POSTROUTING - [0:0]
-A FABEDGE-POSTROUTING -s 10.244.3.0/24 -m set --match-set FABEDGE-REMOTE-CIDR dst -j RETURN
-A FABEDGE-POSTROUTING -s 10.244.3.0/24 -d 10.244.3.0/24 -j RETURN
-A FABEDGE-POSTROUTING -s 10.244.3.0/24 -j MASQUERADE
-I POSTROUTING -j FABEDGE-POSTROUTING
COMMIT
END
