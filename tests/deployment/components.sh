#!/usr/bin/env bash
# components.sh NAME: installs what a test needs into target/components/NAME, once. Needs Debian and root, or micromamba.
# components.sh host: installs the Debian packages that the long suite expects on the machine.
set -euo pipefail
cd "$(dirname "$0")/../.."
directory=$PWD/target/components/$1

debian() {
  dpkg --status "$@" > /dev/null 2>&1 && return
  apt-get update -qq
  apt-get install -y -qq --no-install-recommends "$@"
}

conda() {
  cd .. && rmdir "$directory"
  micromamba create -y -q -p "$directory" -c conda-forge "$@"
}

# Prints the machine's own Debian mirror.
mirror() {
  # shellcheck disable=SC2016 # apt expands the field.
  apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p
}

unpack() {
  for package in "$@"; do dpkg-deb --extract "$package" .; done
  rm "$@"
}

if [ "$1" = host ]; then
  debian binutils bzip2 ca-certificates chromium curl git iproute2 maven openssl procps python3-pip python3-venv util-linux
  exit
fi

[ ! -e "$directory.installed" ] || exit 0
mkdir -p "$(dirname "$directory")"
# Two test JVMs may need the same component, and apt runs only one installation at a time.
exec 9> "$(dirname "$directory")/lock"
flock 9
[ ! -e "$directory.installed" ] || exit 0
rm -rf "$directory"
mkdir -p "$directory"
cd "$directory"
case $1 in
  python)
    debian iproute2 openssl
    python3 -m pip install --quiet --target . pymongo==4.21.0 ;;
  disk)
    debian e2fsprogs libfuse3-3 mount xfsprogs
    python3 -m pip install --quiet --target . mfusepy==3.1.1 ;;
  kubernetes)
    conda kubernetes-helm=4.2.0 kubernetes-server=1.34.3 kubernetes-client=1.34.3 etcd=3.4.16 docker-compose=5.5.1 ;;
  base)
    debian buildah debootstrap
    debootstrap --variant=minbase bookworm . "$(mirror)" > /dev/null
    rm -rf var/cache/apt/archives/*.deb var/lib/apt/lists/*_* usr/share/{doc,locale,man} ;;
  prometheus)
    # Installing the package would start a service.
    apt-get download -qq prometheus
    unpack ./*.deb ;;
  seaweedfs)
    conda seaweedfs=4.18 ;;
  mongodb)
    conda mongodb=8.0.23 mongo-tools ;;
  node)
    conda nodejs=26.10.0 ;;
  scanner)
    conda osv-scanner=2.2.2 ;;
  haproxy)
    debian liblua5.3-0 libopentracing-c-wrapper0
    apt-get download -qq haproxy
    unpack ./*.deb ;;
  arm)
    # Debian 13 has Java 25. A private package list leaves the machine's architectures and sources unchanged.
    debian qemu-user
    mkdir -p lists/partial
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $(mirror) trixie main" > sources.list
    apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::Etc::SourceParts=-
      -o "Dir::Etc::SourceList=$PWD/sources.list" -o "Dir::State::Lists=$PWD/lists" -o "Dir::Cache=$PWD" -o Dir::State::Status=/dev/null)
    "${apt[@]}" update
    "${apt[@]}" download openjdk-25-jre-headless libc6 libstdc++6 libgcc-s1 zlib1g
    unpack ./*.deb
    ln -s usr/lib lib
    find . -type l -lname '/*' | while read -r link; do ln -sfn "$PWD$(readlink "$link")" "$link"; done ;;
  *) echo "Unknown component: $1" >&2; exit 2 ;;
esac
touch "$directory.installed"
