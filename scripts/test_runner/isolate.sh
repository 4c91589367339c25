#!/usr/bin/env bash
# The first process in a job's namespaces: isolate.sh FOLDER [KEPT...] -- COMMAND...
# FOLDER becomes /tmp. Each KEPT is an entry of the machine's /tmp that stays visible there.
# If USERLAND is set, it is the root of a system whose programs replace the machine's.
set -eu
folder=$1
while shift && [ "$1" != -- ]; do
  if [ -d "/tmp/$1" ]; then mkdir "$folder/$1"; else touch "$folder/$1"; fi
  mount --no-mtab --rbind "/tmp/$1" "$folder/$1"
done
shift
mount --no-mtab --rbind "$folder" /tmp
mount --no-mtab -t tmpfs tmpfs /dev/shm
mkdir -p /run/netns
mount --no-mtab -t tmpfs -o mode=755 tmpfs /run/netns
ip link set lo up

if [ -n "${USERLAND:-}" ]; then
  # Not a chroot, in which the kernel refuses user namespaces.
  for path in /etc/resolv.conf /etc/hosts /usr/local; do mount --no-mtab --rbind "$path" "$USERLAND$path"; done
  for path in /etc /usr; do mount --no-mtab --rbind "$USERLAND$path" "$path"; done
  unset USERLAND
fi

# No exec: the shell reaps orphans such as agents, which adds their processor time to the job's.
# When the shell exits, the kernel kills every other process of the namespace.
"$@"; exit
