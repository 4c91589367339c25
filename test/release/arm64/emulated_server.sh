#!/bin/bash
# emulated_server.sh DISK QEMU LIBRARIES: boots the tutorials' blank server as an arm64 machine. The kernel starts arm64 programs with
# the emulator, and uname says aarch64. It needs a new user namespace, whose binfmt_misc is its own, and waits for the map of users.
set -eu
until [ "$(id -u):$(id -g)" = 0:0 ]; do sleep 0.1; done
if [ $$ != 1 ]; then exec unshare --mount --net --uts --pid --kill-child --mount-proc bash "$0" "$@"; fi
disk=$1 qemu=$2 libraries=$3
bin=$disk/usr/local/bin
umask 022
mkdir -p "$bin" "$disk/binfmt"
printf '#!/bin/sh\n/bin/uname "$@" | sed s/x86_64/aarch64/g\n' > "$bin/uname"
chmod 755 "$bin/uname"
ip link set lo up
# With qemu's own option -L, /lib would be a link for some system calls and a folder for others.
mount -t overlay -o "lowerdir=/usr/lib:$libraries/lib" none /usr/lib
mount -t binfmt_misc none "$disk/binfmt"
# The type and the processor in an ELF header.
echo ':arm64:M:16:\x02\x00\xb7\x00:\xfe\xff\xff\xff:'"$qemu:F" > "$disk/binfmt/register"
exec sh "$(dirname "$0")/../../tutorials/fixtures/boot.sh" "$disk" board
