#!/usr/bin/env bash
# run.sh build [DIST]: builds the image from the archives in DIST, or from this checkout.
# run.sh NAME: runs check_NAME.py on that build, in its own network, mount and process namespaces.
set -euo pipefail
umask 022
here=$(cd "$(dirname "$0")" && pwd)
root=$(cd "$here/../.." && pwd)
work=$root/target/deployment

install() { for component in "$@"; do bash "$here/components.sh" "$component"; done; }
buildah() { command buildah --root "$work/storage" --runroot "$work/run" --storage-driver vfs "$@"; }

build() {
  local dist=${1:-$work/source/dist}
  install base
  rm -rf "$work"
  mkdir -p "$work/source" "$work/portable"
  if [ -z "${1:-}" ]; then
    # Builds in a copy, because the running tests use this checkout's jars.
    git -C "$root" ls-files -coz --exclude-standard | tar -c -C "$root" --null -T - | tar -x -C "$work/source"
    "$work/source/ostraka" package
  fi
  tar -xzf "$dist"/ostraka-*-portable.tar.gz -C "$work/portable" --strip-components=1
  ln -s "$(realpath "$dist")" "$work/dist"
  # A local base takes the name of the official one, so the test needs no image registry.
  buildah from --name base scratch
  buildah add --quiet base "$root/target/components/base" /
  buildah config --env PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin base
  buildah commit --quiet --rm base debian:12-slim
  buildah build --isolation chroot --pull-never --tag ostraka --file "$root/packaging/docker/Dockerfile" "$dist"
  buildah from --pull-never --name ostraka ostraka
  # Buildah 1.28 can mount the image's anonymous volume over a bind mount with the same path.
  buildah config --volume /data/db- ostraka
  ln -s "$(buildah mount ostraka)" "$work/rootfs"
  buildah inspect --type image ostraka > "$work/image.json"
}

case $1 in
  build) build "${2:-}"; exit ;;
  compose | gitops) install kubernetes ;;
  chart | disaster | move) install kubernetes haproxy seaweedfs prometheus ;;
  dashboard) install prometheus ;;
  mongo) install node; bash "$here/mongo-image.sh" ;;
  arm) install arm ;;
esac
install python
rm -rf "${work:?}/$1"
mkdir "$work/$1"
cd "$work/$1"
PYTHONPATH=$root/target/components/python exec unshare --net --pid --mount-proc --kill-child \
  sh -ec 'ip link set lo up; mount -t tmpfs tmpfs /run; python3 -Bu "$@"' sh "$here/check_$1.py" "${@:2}"
