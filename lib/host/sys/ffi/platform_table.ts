import { CellError, KIB } from "../../../base/mod.ts";

/** How a platform reports the credentials of a Unix socket's peer. */
export type PeerQuery =
  /** `getsockopt(SO_PEERCRED)` fills `struct ucred { pid_t pid; uid_t uid; gid_t gid; }`, 32 bits each (unix(7)). */
  | { kind: "ucred"; level: number; option: number; pidfdOption: number }
  /** `getpeereid` gives the user and `getsockopt(LOCAL_PEERPID)` the process (unix(4), sys/un.h). */
  | { kind: "peereid"; level: number; pidOption: number };

/** The mechanism by which two processes share memory. */
export type SharedMemoryKind =
  /** `memfd_create`: a file without a name, which the peer opens through `/proc` or is sent. */
  | "memfd"
  /** `shm_open`: a named object, which is unlinked once both processes have mapped it. */
  | "shm_open";

/** The platform-specific constants for shared memory. */
export interface MemoryPlatform {
  /** The supported kinds of shared memory. The first is the default. */
  kinds: readonly [SharedMemoryKind, ...SharedMemoryKind[]];
  /** The libraries to try in order for `shm_open`, which glibc before 2.34 has in a separate library. */
  namedLibraries: readonly string[];
  /** Whether `posix_fallocate` exists. Where it does not, the kernel itself reserves space for shared memory. */
  canAllocate: boolean;
  /**
   * The kernel rounds sizes up to a multiple of this: the largest page size among the platform's machines, or 1 if it
   * does not round.
   */
  sizeMultipleBytes: number;
  /** The file types (`S_IFMT` bits) that fstat(2) may report for shared memory. */
  fileTypes: readonly number[];
  /** `O_RDWR`, plus the flags that keep a special file from blocking the open or becoming the controlling terminal. */
  openFlags: number;
  /** `O_RDWR | O_CREAT | O_EXCL`. */
  createFlags: number;
  /** `MAP_PRIVATE | MAP_FIXED | MAP_ANONYMOUS | MAP_NORESERVE` of mmap(2). */
  replaceFlags: number;
}

/** The platform-specific socket options and flags for UDP. */
export interface DatagramPlatform {
  /** Where this process's descriptors are listed. */
  descriptors: string;
  /** `getsockopt(SO_TYPE)`, and its value for a datagram socket. */
  type: { level: number; option: number; datagram: number };
  /** `IP_RECVERR` and `IPV6_RECVERR` of ip(7) and ipv6(7). */
  errorReports: readonly { level: number; option: number }[];
  /** `SO_ATTACH_FILTER` and `SO_DETACH_FILTER` of socket(7). */
  filter: { level: number; attach: number; detach: number };
  /** `SO_RCVBUF` of socket(7). */
  receiveBuffer: { level: number; option: number };
  /** `SO_REUSEPORT` of socket(7). */
  reusePort: { level: number; option: number };
  /** `UDP_SEGMENT` of udp(7). */
  segment: { level: number; option: number };
}

/** The socket options of TCP that the runtime does not offer. */
export interface TcpPlatform {
  /** `SO_PEERNAME`: unlike getpeername(2), it answers while the socket still connects. */
  peerName: { level: number; option: number };
  /** `TCP_INFO` of tcp(7), and its first byte while the socket waits for the answer to its SYN. */
  info: { level: number; option: number; connecting: number };
  /** `TCP_RTO_MIN_US`, since Linux 6.15. */
  resendMicrosMin: { level: number; option: number };
  /** `TCP_KEEPINTVL`. */
  keepAliveSeconds: { level: number; option: number };
}

/** The differences between the platforms that a binary is built for. */
export interface Platform {
  /** The names of the C library, tried in order until one loads. */
  libraries: readonly string[];
  /** The function that gives the address of this thread's errno. */
  errnoLocation: "__errno_location" | "__error";
  peerQuery: PeerQuery;
  /** `SIG_BLOCK` and `SIG_UNBLOCK` of pthread_sigmask(3). */
  signalMask: { block: number; unblock: number };
  memory: MemoryPlatform;
  /**
   * The UDP constants; undefined if the kernel neither reports errors on unconnected sockets nor has socket filters.
   */
  datagrams: DatagramPlatform | undefined;
  /** The TCP socket options; undefined if the kernel has none of them. */
  tcp: TcpPlatform | undefined;
  /** A setrlimit(2) resource whose limit is inherited but not enforced; undefined if the platform has none. */
  unusedLimit: number | undefined;
  /** The clock of clock_gettime(2) that goes on while the machine sleeps. */
  bootClock: number;
  /** The libraries to try in order for timer_create(2); undefined if the platform lacks it. */
  timerLibraries: readonly string[] | undefined;
  /** The command of fcntl(2) that empties the drive's own cache; undefined where fsync(2) does that. */
  fullSyncCommand: number | undefined;
}

/** `SOL_SOCKET`, `SO_PEERCRED` and `SO_PEERPIDFD`. */
const UCRED: PeerQuery = { kind: "ucred", level: 1, option: 17, pidfdOption: 77 };

/** The C library of glibc, then of musl. */
const LINUX_LIBRARIES = ["libc.so.6", "libc.musl-x86_64.so.1", "libc.musl-aarch64.so.1", "libc.so"];
const DARWIN_LIBRARIES = ["/usr/lib/libSystem.B.dylib"];

const S_IFREG = 0o100000;

const LINUX_MEMORY: MemoryPlatform = {
  kinds: ["memfd", "shm_open"],
  namedLibraries: [...LINUX_LIBRARIES, "librt.so.1"],
  canAllocate: true,
  sizeMultipleBytes: 1,
  fileTypes: [S_IFREG],
  openFlags: 0o2 | 0o400 | 0o4000 | 0o2000000, // O_RDWR | O_NOCTTY | O_NONBLOCK | O_CLOEXEC
  createFlags: 0o2 | 0o100 | 0o200,
  replaceFlags: 0x2 | 0x10 | 0x20 | 0x4000,
};

const DARWIN_MEMORY: MemoryPlatform = {
  kinds: ["shm_open"],
  namedLibraries: DARWIN_LIBRARIES,
  canAllocate: false,
  sizeMultipleBytes: 16 * KIB,
  fileTypes: [0, S_IFREG],
  openFlags: 0x2,
  createFlags: 0x2 | 0x200 | 0x800,
  replaceFlags: 0x2 | 0x10 | 0x1000 | 0x40,
};

const PLATFORMS: { [platform: string]: Platform } = {
  linux: {
    libraries: LINUX_LIBRARIES,
    errnoLocation: "__errno_location",
    peerQuery: UCRED,
    signalMask: { block: 0, unblock: 1 },
    memory: LINUX_MEMORY,
    datagrams: {
      descriptors: "/proc/self/fd",
      type: { level: 1, /* SOL_SOCKET */ option: 3, /* SO_TYPE */ datagram: 2 /* SOCK_DGRAM */ },
      errorReports: [{ level: 0, option: 11 }, { level: 41, option: 25 }],
      filter: { level: 1, attach: 26, detach: 27 },
      receiveBuffer: { level: 1, option: 8 },
      reusePort: { level: 1, option: 15 },
      segment: { level: 17, option: 103 },
    },
    tcp: {
      peerName: { level: 1, option: 28 },
      info: { level: 6, option: 11, connecting: 2 /* TCP_SYN_SENT */ },
      resendMicrosMin: { level: 6, option: 45 },
      keepAliveSeconds: { level: 6, option: 5 },
    },
    unusedLimit: 10, // RLIMIT_LOCKS
    bootClock: 7, // CLOCK_BOOTTIME
    timerLibraries: LINUX_MEMORY.namedLibraries,
    fullSyncCommand: undefined,
  },
  darwin: {
    libraries: DARWIN_LIBRARIES,
    errnoLocation: "__error",
    peerQuery: { kind: "peereid", level: 0, /* SOL_LOCAL */ pidOption: 2 /* LOCAL_PEERPID */ },
    signalMask: { block: 1, unblock: 2 },
    memory: DARWIN_MEMORY,
    datagrams: undefined,
    tcp: undefined,
    unusedLimit: undefined,
    bootClock: 6, // CLOCK_MONOTONIC
    timerLibraries: undefined,
    fullSyncCommand: 51, // F_FULLFSYNC
  },
};

/** `LOCK_EX | LOCK_NB` of flock(2): the same on every platform. */
export const LOCK_EXCLUSIVE_NOW = 2 | 4;
/** `LOCK_SH | LOCK_NB` of flock(2). */
export const LOCK_SHARED_NOW = 1 | 4;

/** `SEEK_CUR` of lseek(2): the same on every platform. */
export const SEEK_FROM_CURRENT = 1;

/** `WNOHANG` of waitpid(2): the same on every platform. */
export const WAIT_NOT = 1;

/** `POLLIN`, `POLLERR` and `POLLHUP` of poll(2): the same on every platform. */
export const POLL_READABLE = 0x01;
/** `POLLOUT` of poll(2). */
export const POLL_WRITABLE = 0x4;
export const POLL_FAILED = 0x08;
export const POLL_HUNG_UP = 0x10;

/** `SIG_IGN` of signal(2): the same on every platform. */
export const SIGNAL_IGNORED = 1;

/** `PROT_READ | PROT_WRITE` and `MAP_SHARED` of mmap(2): the same on every platform. */
export const PROTECTION_READ_WRITE = 1 | 2;
export const MAP_SHARED = 1;

/** `S_IFMT`, and the bits for everybody but the owner, of a file's mode: the same on every platform. */
export const FILE_TYPE_MASK = 0o170000;
export const OTHERS_MASK = 0o077;

/** `MFD_CLOEXEC | MFD_ALLOW_SEALING` of memfd_create(2), and `MFD_NOEXEC_SEAL`, which kernels before 6.3 refuse. */
export const MEMFD_FLAGS = 1 | 2;
export const MEMFD_NOT_EXECUTABLE = 8;

/** `F_DUPFD_CLOEXEC` of fcntl(2) on Linux. */
export const DUPLICATE_CLOSING = 1030;

/** `F_ADD_SEALS` and `F_GET_SEALS` of fcntl(2), which only Linux has. */
export const ADD_SEALS = 1033;
export const GET_SEALS = 1034;
/** `F_SEAL_SEAL`, `F_SEAL_SHRINK`, `F_SEAL_GROW`. */
export const SEAL_SEALS = 1;
export const SEAL_SIZE = 2 | 4;

/** A size that fits the `sigset_t` of any platform. Signal n is bit n - 1, counted from the first byte's lowest bit. */
export const SIGNAL_SET_BYTES_MAX = 128;

/** A size that fits the `struct sigaction` of any platform. The largest has 152 bytes. */
export const SIGNAL_ACTION_BYTES_MAX = 256;

/** `struct sigevent` of Linux, in which zeros mean `SIGEV_SIGNAL`, and `TIMER_ABSTIME` of timer_settime(2). */
export const SIGNAL_EVENT = { bytes: 64, signalAt: 8 };
export const TIMER_ABSOLUTE = 1;

/** Returns the constants of this platform. Throws UNIMPLEMENTED on an unsupported platform. */
export function currentPlatform(): Platform {
  const platform = PLATFORMS[process.platform];
  if (platform === undefined) {
    throw new CellError(
      "UNIMPLEMENTED",
      `system calls on ${process.platform}: expected one of ${Object.keys(PLATFORMS).join(", ")}`,
    );
  }
  return platform;
}
