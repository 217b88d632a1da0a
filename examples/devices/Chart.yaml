apiVersion: v2
name: devices
description: Makes devices on the LANs of sites reachable as Services. See docs/how-to/devices.md.
version: 0.1.0
