name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  check-tag:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Compare the tag with the version
        run: deploy/release/version "$GITHUB_REF_NAME"

  test: # runs .ci/run
    needs: check-tag
    uses: ./.github/workflows/ci.yml

  build:
    needs: check-tag
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    # The images consist mostly of Debian packages, and their build creates namespaces and mounts.
    container:
      image: debian:13
      options: --privileged --init
    steps:
      # Debian's older Go downloads the release that each go.mod requires.
      - name: Prepare the host
        run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl git golang-go qemu-user-static unzip
          git config --system --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      # The amd64 package includes a runtime from this JDK. Temurin also runs on Debian 12, unlike the JDK of Debian 13.
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: "25"
          check-latest: true
      - name: Build the release
        run: ./selvedge release
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: release
          path: target/release
          if-no-files-found: error
          compression-level: 0
          retention-days: 7

  # This is the only job with write access. It runs no code from the repository.
  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: release
      - name: Attach the files to a GitHub release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum --check --strict SHA256SUMS
          gh release create "$GITHUB_REF_NAME" ./* --verify-tag --title "Selvedge ${GITHUB_REF_NAME#v}" \
            --prerelease="$([[ $GITHUB_REF_NAME = *-* ]] && echo true || echo false)" \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."
