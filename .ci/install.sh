# shellcheck shell=bash
# Installs what the tests need, which takes root if something is missing. Source it after .ci/setup.sh.
# shellcheck disable=SC2034 # The summary reads it.
may_lack=.ci/may-lack.txt

say "packages"
.ci/require go node python3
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
# For other users, ssh and containers, which may not reach the python3 of our PATH.
/usr/bin/python3 -c "import http.server" 2>/dev/null || wanted+=(python3)
python3 -c "import ensurepip" 2>/dev/null || wanted+=(python3-venv)
command -v parallel >/dev/null || wanted+=(parallel)
command -v git >/dev/null || wanted+=(git)
command -v curl >/dev/null || wanted+=(curl)
command -v sudo >/dev/null || wanted+=(sudo)
# The disk's model is compared with ext4.
command -v mkfs.ext4 >/dev/null || [ -x /usr/sbin/mkfs.ext4 ] || wanted+=(e2fsprogs)
# Reports are tried in a browser.
command -v chromium >/dev/null || wanted+=(chromium)
# Code coverage of C.
command -v clang-22 >/dev/null && command -v llvm-cov-22 >/dev/null && [ -d /usr/lib/llvm-22/lib/clang/22/lib ] ||
  wanted+=(clang-22 llvm-22 libclang-rt-22-dev)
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
# Code coverage of Rust needs the tools of the compiler's own LLVM.
[ -x "$(rustc --print target-libdir)/../bin/llvm-cov" ] || rustup component add llvm-tools || true
# The SDK for assertions, gRPC and coverage.py, for nodes in Python.
export PYTHONPATH=$PWD/target/python-sdk
pins=(antithesis==0.4.0 coverage==7.19.0 grpcio==1.86.1 grpcio-tools==1.86.1 grpcio-reflection==1.86.1)
# gRPC's wheels fit only one version of Python.
stamp="$(python3 --version) ${pins[*]}"
if [ "$(cat "$PYTHONPATH/stamp" 2>/dev/null)" != "$stamp" ]; then
  rm -rf "$PYTHONPATH"
  python3 -m venv --clear target/python-pip
  target/python-pip/bin/pip install --quiet --disable-pip-version-check --target "$PYTHONPATH" "${pins[@]}"
  echo "$stamp" >"$PYTHONPATH/stamp"
fi
