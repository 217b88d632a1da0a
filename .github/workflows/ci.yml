name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # The release workflow runs this job before it publishes.

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    # The tests need Debian and root, and create network namespaces and TUN devices.
    container:
      image: debian:13
      options: --privileged --init
      volumes: ["/lib/modules:/lib/modules:ro"]
    steps:
      - name: Prepare the host
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git kmod
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # The tests install the Kubernetes API server with micromamba.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Check the workflows
        run: deploy/release/actionlint
      - name: Run the static checks and the tests
        if: ${{ !cancelled() }}
        run: .ci/run
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-logs
          path: target/test-logs
          retention-days: 14
