# Selvedge's edge image, which every edge already has. Any image with sh, sleep and nft works.
image: ""
imagePullSecrets: []

# Each device becomes a Service with the device's name.
devices: []
# - name: plc-shop-a
#   site: shop-a              # the label selvedge.io/site of the edges on the device's LAN
#   address: 192.168.1.50     # IPv4
#   ports: [502, 161/UDP]     # the first TCP port is also the readiness probe
#   clients:                  # NetworkPolicy peers
#   - podSelector: { matchLabels: { app: scada } }
