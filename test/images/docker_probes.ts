/** Shell scripts that print what a program sees of its container, by name. Each prints the same at every run. */

const MEMORY = "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes";
const CPU = "cat /sys/fs/cgroup/cpu.max /sys/fs/cgroup/cpu/cpu.cfs_quota_us /sys/fs/cgroup/cpu/cpu.cfs_period_us";

/** The probes that the program and a command of `exec` run. */
export const PROBES = {
  "user": "id -u; id -G",
  "capabilities": "grep CapEff /proc/self/status",
  "owners": "stat -c %u /etc/passwd /home/app | uniq | wc -l",
  "home": `echo $HOME; awk -F: -v id=$(id -u) '$3 == id { print $6; exit }' /etc/passwd`,
  "umask": "umask",
  "working directory": "pwd",
  "variables": "echo $PATH $HOSTNAME $OWN $GIVEN $PORT $HOST",
  "added variables": "env | cut -d= -f1 | grep -vx -e container -e TERM | sort",
  "host name": "hostname; cat /etc/hostname; echo",
  "/etc":
    "ls /etc; readlink /etc/mtab; stat -c %a /etc/hosts /etc/hostname /etc/resolv.conf; : >>/etc/hosts && echo writable",
  "marker": "ls /.dockerenv /run/.containerenv | wc -l",
  "/proc":
    "for name in kcore keys timer_list; do head -c1 /proc/$name | wc -c; done; ! echo 1 >/proc/sys/net/ipv4/ip_forward; echo $?",
  "/sys": "ls /sys /sys/firmware /sys/devices/system/cpu; ! mkdir /sys/a /sys/fs/cgroup/a; echo $?",
  "processors": "nproc",
  "control group": "grep -c ' /sys/fs/cgroup.* - cgroup' /proc/self/mountinfo | sed 's/^[1-9].*/mounted/'",
  "memory limit": MEMORY,
  "CPU limit": CPU,
  "/dev": "ls /dev | grep -vx -e mqueue -e core; readlink /dev/stdout; echo a >/dev/shm/a && echo writable",
  "/dev/mqueue": "ls -d /dev/mqueue",
  "/dev/shm": "df -k /dev/shm | awk 'NR == 2 { print $2 }'",
  "resource limits":
    "ulimit -s; ulimit -c; ulimit -v; ulimit -f; ulimit -t; ulimit -l; test $(ulimit -n) -ge 1024; echo $?",
  "own names": `for name in localhost $(hostname); do grep -cw $name /etc/hosts | sed 's/^[1-9]/known/'; done
    test "$(hostname -i)" != 127.0.0.1; echo $?; grep -c ^nameserver /etc/resolv.conf | sed 's/^[1-9]/some/'`,
  "routes": "ip route | awk '$1 == \"default\" { print $5 }'; ls /sys/class/net | grep eth",
  "low ports": "cat /proc/sys/net/ipv4/ip_unprivileged_port_start",
  "ping sockets": `awk -v id=$(id -g) '{ print $1 <= id && id <= $2 }' /proc/sys/net/ipv4/ping_group_range`,
  "raw sockets": "ping -c1 127.0.0.1 >/dev/null; echo $?",
  "modes of mounted files": "cd /conf; stat -c '%a %n' . * sub/* /single.conf; ! touch plain; echo $?",
  "volume": "cat /data/seed; stat -c %a /data/seed /tmp",
  "signal masks": "grep -e SigBlk -e SigIgn /proc/self/status",
  "standard input": "readlink /proc/self/fd/0 | sed 's/^pipe.*/\\/dev\\/null/'; cat",
  "pid 1": "cat /proc/1/comm",
} as const;
