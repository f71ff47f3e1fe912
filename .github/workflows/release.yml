# docs/develop/release.md describes the steps and the repository settings.
name: Release

on:
  push:
    tags: ['v[0-9]*']

permissions:
  contents: read

jobs:
  # The job that runs the build has no permission to publish.
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-go@v6
        with:
          go-version: '1.26'
          check-latest: true # the newest patch version, not the one that the runner has
          cache: false # a release does not trust files that other workflows wrote
      - name: Check that make freeze has recorded this version
        if: ${{ !contains(github.ref_name, '-') }}
        run: ls "cmd/entente/cli/testdata/releases/${GITHUB_REF_NAME#v}" "bench/e2e/compat/testdata/releases/${GITHUB_REF_NAME#v}"
      - run: make vulncheck
      - run: make release VERSION="$GITHUB_REF_NAME"
      - uses: actions/upload-artifact@v4
        with:
          name: dist
          path: dist

  github:
    needs: build
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: dist/SHA256SUMS
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release create "$GITHUB_REF_NAME" dist/* --verify-tag --prerelease=${{ contains(github.ref_name, '-') }} \
            --notes "See the [changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/CHANGELOG.md)."

  registry:
    if: vars.REGISTRY != ''
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    env:
      REGISTRY: ${{ vars.REGISTRY }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: dist
          path: dist
      - name: Push the image and the charts
        env:
          USERNAME: ${{ secrets.REGISTRY_USERNAME }}
          PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login --username "$USERNAME" --password-stdin "${REGISTRY%%/*}" <<<"$PASSWORD"
          helm registry login --username "$USERNAME" --password-stdin "${REGISTRY%%/*}" <<<"$PASSWORD"
          skopeo copy --all --preserve-digests "oci-archive:dist/entente_${version}_oci.tar" "docker://$REGISTRY/entente:$version"
          for chart in entente-hub entente-agent; do
            helm package "deploy/helm/$chart" --version "$version" --app-version "$version"
            helm push "$chart-$version.tgz" "oci://$REGISTRY/charts"
          done
