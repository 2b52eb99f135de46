# shellcheck shell=bash
# What .ci/run and .ci/full begin with: settings, Debian's packages and a scratch folder.
export CARGO_TERM_COLOR=never
# Everything is built once: nothing needs to be kept for the next build.
export CARGO_INCREMENTAL=0
# All that the tests need is installed below, so a test that would be skipped fails.
export WHITEWATER_NO_SKIPS=1
# The tests' campaigns find bugs on purpose. They must not annotate the job.
unset GITHUB_ACTIONS

say() { printf '\n== %s (%ss) ==\n' "$*" "$SECONDS"; }

say "packages"
wanted=()
command -v cc >/dev/null || wanted+=(gcc libc6-dev)
command -v gdb >/dev/null || wanted+=(gdb)
command -v runuser >/dev/null || wanted+=(util-linux)
command -v useradd >/dev/null || wanted+=(passwd)
# The network's other back end, a reader of captures, and a program in one more language.
command -v nft >/dev/null || [ -x /usr/sbin/nft ] || wanted+=(nftables)
command -v tcpdump >/dev/null || wanted+=(tcpdump)
# Hosts by ssh, in namespaces on a bridge.
command -v ssh >/dev/null || wanted+=(openssh-client)
[ -x /usr/sbin/sshd ] || wanted+=(openssh-server)
command -v ip >/dev/null || wanted+=(iproute2)
# Containers, of an engine that the tests start in namespaces.
command -v docker >/dev/null && [ -x /usr/sbin/dockerd ] || wanted+=(docker.io iptables)
command -v python3 >/dev/null && python3 -c "import http.server" || wanted+=(python3)
python3 -c "import ensurepip" 2>/dev/null || wanted+=(python3-venv)
command -v parallel >/dev/null || wanted+=(parallel)
command -v git >/dev/null || wanted+=(git)
command -v curl >/dev/null || wanted+=(curl)
command -v sudo >/dev/null || wanted+=(sudo)
# Reports are tried in a browser.
command -v chromium >/dev/null || wanted+=(chromium)
# Systems under test.
command -v etcd >/dev/null || wanted+=(etcd-server)
command -v etcdctl >/dev/null || wanted+=(etcd-client)
command -v redis-server >/dev/null || wanted+=(redis-server redis-sentinel)
[ -f /usr/share/java/zookeeper.jar ] || wanted+=(zookeeper)
ls /usr/lib/postgresql/*/bin/postgres >/dev/null 2>&1 || wanted+=(postgresql)
[ -x /usr/sbin/mariadbd ] || wanted+=(mariadb-server)
if [ "${#wanted[@]}" -gt 0 ]; then
  export DEBIAN_FRONTEND=noninteractive
  apt-get update
  apt-get install -y --no-install-recommends "${wanted[@]}"
fi
# The tests start hundreds of Python nodes, and a version manager's shim takes ten times as long to start as Python.
PATH=$(dirname "$(command -v cargo)"):$(python3 -c 'import os, sys; print(os.path.dirname(sys.executable))'):$PATH
# The SDK for assertions and gRPC, for nodes in Python.
export PYTHONPATH=$PWD/target/python-sdk
if [ ! -d "$PYTHONPATH/grpc_reflection" ]; then
  python3 -m venv target/python-pip
  target/python-pip/bin/pip install --quiet --disable-pip-version-check --upgrade --target "$PYTHONPATH" \
    antithesis==0.4.0 grpcio==1.76.0 grpcio-tools==1.76.0 grpcio-reflection==1.76.0
fi

# Readable for the ordinary user.
area=$(mktemp -d)
chmod 755 "$area"
background=
trap '[ -z "$background" ] || kill -- "-$background"; rm -rf "$area"' EXIT

# Tests with clusters often wait. Work that only computes uses that time, in a process group of its own.
in_background() {
  # A copy reuses what is built, without holding the lock that the tests need.
  rm -rf target/background
  mkdir target/background
  cp -a target/debug target/background
  set -m
  CARGO_TARGET_DIR=$PWD/target/background nice -n 19 "$@" >target/background.log 2>&1 </dev/null &
  background=$!
  set +m
}

await_background() {
  local status=0
  wait "$background" || status=$?
  background=
  cat target/background.log
  return "$status"
}

# The exact names of the slow tests that .ci/run runs.
# shellcheck disable=SC2034 # The callers use it.
mapfile -t sample < <(grep '^[a-z]' .ci/sample.txt)
