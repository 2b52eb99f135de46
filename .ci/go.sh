# shellcheck shell=bash
# Puts a Go in PATH that is new enough for every module of the repository. Source it from the root.
ensure_go() {
  local wanted manifest found='' own=$PWD/target/go
  read -r wanted manifest < <(
    git grep --untracked '^go [0-9]' -- '*/go.mod' | sed -E 's/(.*):go (.*)/\2 \1/' | sort --version-sort | tail -n 1
  )
  # Asked in that module, a Go that fetches newer toolchains by itself names the one that it would use.
  if command -v go >/dev/null; then found=$(cd "$(dirname "$manifest")" && go env GOVERSION) || true; fi
  if printf '%s\n' "go$wanted" "$found" | sort --version-sort --check=quiet; then return; fi
  if ! { echo "go$wanted"; "$own/bin/go" env GOVERSION 2>/dev/null || echo; } | sort --version-sort --check=quiet; then
    if ! command -v micromamba >/dev/null; then
      echo "$manifest needs Go $wanted (hint: install it from https://go.dev/dl/, or install micromamba)" >&2
      return 1
    fi
    # Debian's is too old.
    rm -rf "$own"
    micromamba create --yes --quiet --prefix "$own" --channel conda-forge "go-nocgo>=$wanted"
  fi
  unset GOROOT
  export PATH=$own/bin:$PATH CGO_ENABLED=0
}
ensure_go
