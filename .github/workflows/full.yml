name: Full tests

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        part: [1, 2, 3, 4]
    # The tests need Debian and root, and create network namespaces and TUN devices.
    container:
      image: debian:13
      options: --privileged --init
      volumes: ["/lib/modules:/lib/modules:ro"]
    steps:
      # Debian's older Go downloads the release that each go.mod requires.
      - name: Prepare the host
        run: |
          apt-get update
          apt-get install -y --no-install-recommends bzip2 ca-certificates git golang-go kmod
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
          modprobe br_netfilter
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # The upgrade test builds an earlier commit.
      # The tests install the Kubernetes API server with micromamba.
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - name: Run one part of the full level
        run: ./selvedge test --full --part ${{ matrix.part }}/${{ strategy.job-total }}
      - if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-logs-${{ matrix.part }}
          path: target/test-logs
          retention-days: 14
