#!/usr/bin/env bash
# Lints the release workflow, which cannot run outside GitHub.
set -u
. "$(dirname "$0")/../lib.sh"
needs actionlint

check "the workflow passes actionlint" actionlint "$repository/.github/workflows/release.yml"
finish
