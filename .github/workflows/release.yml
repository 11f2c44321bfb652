# A tag vVERSION makes a release. CONTRIBUTING.md names the variables and secrets.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: write
  packages: write

jobs:
  release:
    # The executables need this system's glibc or a newer one.
    runs-on: ubuntu-22.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-dotnet@v5
        with:
          global-json-file: global.json
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - name: Check the tag
        run: grep -F "<Version>${GITHUB_REF_NAME#v}</Version>" Directory.Build.props
      - name: Test
        # The gate installs Debian packages.
        run: sudo --preserve-env env "PATH=$PATH" .ci/run
      - name: Pack
        run: |
          sudo chown -R "$USER" . "$HOME"
          clients/packing/pack.sh artifacts/release
      - name: Publish
        working-directory: artifacts/release
        env:
          GH_TOKEN: ${{ github.token }}
          REGISTRY: ${{ vars.REGISTRY }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD || github.token }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER || github.actor }}
          NUGET_SOURCE: ${{ vars.NUGET_SOURCE }}
          NUGET_API_KEY: ${{ secrets.NUGET_API_KEY }}
        run: |
          : "${REGISTRY:?set this repository variable}" "${NUGET_SOURCE:?set this repository variable}" "${NUGET_API_KEY:?set this secret}"
          version=${GITHUB_REF_NAME#v}
          docker login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          helm registry login "${REGISTRY%%/*}" --username "$REGISTRY_USER" --password-stdin <<<"$REGISTRY_PASSWORD"
          docker load --input "raftlog-$version-linux-x64.image.tar"
          docker tag "raftlog:$version" "$REGISTRY/raftlog:$version"
          docker push "$REGISTRY/raftlog:$version"
          helm push "raftlog-$version.tgz" "oci://$REGISTRY/charts"
          dotnet nuget push '*.nupkg' --source "$NUGET_SOURCE" --api-key "$NUGET_API_KEY" --skip-duplicate
          gh release create "$GITHUB_REF_NAME" --verify-tag --notes "See CHANGELOG.md before you upgrade." ./*
