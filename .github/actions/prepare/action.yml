name: Prepare the container
description: Installs what the test scripts need beside Go, and restores Go's caches and the built tools.

inputs:
  save-cache:
    description: Save the caches at the end of the job. Only the gate on main does that, because they take gigabytes.
    default: 'false'

runs:
  using: composite
  steps:
    - name: Install Debian packages
      shell: bash
      run: |
        git config --global --add safe.directory '*'
        apt-get update -q
        apt-get install -y -q --no-install-recommends bzip2 zstd
    - name: Locate the caches
      id: caches
      shell: bash
      run: |
        {
          echo "prefix=$(go env GOVERSION)-"
          echo 'paths<<END'
          go env GOCACHE GOMODCACHE
          echo "$HOME/.cache/golangci-lint"
          echo "$HOME/.cache/entente-tools/bin"
          echo END
        } >>"$GITHUB_OUTPUT"
    - if: inputs.save-cache == 'true'
      uses: actions/cache@v4
      with:
        path: ${{ steps.caches.outputs.paths }}
        key: ${{ steps.caches.outputs.prefix }}${{ github.sha }}
        restore-keys: ${{ steps.caches.outputs.prefix }}
    - if: inputs.save-cache != 'true'
      uses: actions/cache/restore@v4
      with:
        path: ${{ steps.caches.outputs.paths }}
        key: ${{ steps.caches.outputs.prefix }}${{ github.sha }}
        restore-keys: ${{ steps.caches.outputs.prefix }}
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
    - uses: actions/setup-node@v5
      with:
        node-version: 22
