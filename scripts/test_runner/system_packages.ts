/** The programs and files that tests need beyond npm, and the Debian packages that have them. */
import { isPresent, PYTHON_VENV } from "../../lib/base/testing/missing_tools.ts";

/** Each package, with the names by which tests ask for it (`lacksTools`). */
const PACKAGES: Readonly<Record<string, readonly string[]>> = {
  "aardvark-dns": ["/usr/lib/podman/aardvark-dns"],
  "bubblewrap": ["bwrap"],
  "buildah": ["buildah"],
  "busybox-static": ["busybox"],
  "chromium": ["chromium"],
  "clang-format-22": ["clang-format-22"],
  "crun": ["crun"],
  "curl": ["curl"],
  "docker-registry": ["docker-registry"],
  "e2fsprogs": ["mkfs.ext4"],
  "faketime": ["faketime"],
  "fish": ["fish"],
  "gcc-arm-none-eabi": ["arm-none-eabi-gcc"],
  "git": ["git"],
  "iproute2": ["ip", "ss"],
  "iptables": ["iptables"],
  "kmod": ["/usr/sbin/modprobe"],
  "lego": ["lego"],
  "libarchive-tools": ["bsdtar"],
  "libc6-arm64-cross": ["/usr/aarch64-linux-gnu"],
  "libnss3-tools": ["certutil"],
  "linux-libc-dev": ["/usr/include/asm-generic/unistd.h"],
  "mmdebstrap": ["mmdebstrap"],
  "nbdkit": ["nbdkit"],
  "netavark": ["/usr/lib/podman/netavark"],
  "nftables": ["nft"],
  "openssh-client": ["ssh"],
  "openssh-server": ["/usr/sbin/sshd"],
  "openssl": ["openssl"],
  "podman": ["podman"],
  "postgresql": ["pg_ctlcluster"],
  "python3-venv": ["python3", PYTHON_VENV],
  "qemu-system-arm": ["qemu-system-arm", "qemu-system-aarch64"],
  "qemu-system-x86": ["qemu-system-x86_64"],
  "qemu-user-static": ["/usr/bin/qemu-aarch64-static"],
  "runc": ["runc"],
  "skopeo": ["skopeo"],
  "slirp4netns": ["slirp4netns"],
  "spin": ["spin"],
  "sqlite3": ["sqlite3"],
  "systemd": ["systemd-analyze"],
  "umoci": ["umoci"],
  "util-linux": ["nsenter", "prlimit", "setpriv", "setsid", "taskset", "unshare"],
  "zsh": ["zsh"],
  "zstd": ["zstdcat"],
};

/** An init system, and servers that Debian starts at once. Only CI installs these; a developer has to ask for them. */
const ONLY_IN_CI = [
  "systemd",
  "openssh-server",
  "postgresql",
  "docker-registry",
  "podman",
  "netavark",
  "aardvark-dns",
  "runc",
];

/** Installs the absent packages, on Debian and its relatives, if this user may. Otherwise their tests skip or fail. */
export function installSystemPackages(): void {
  const wanted = Object.keys(PACKAGES).filter((name) =>
    !PACKAGES[name]!.every(isPresent) && (process.env["CI"] === "true" || !ONLY_IN_CI.includes(name))
  );
  if (wanted.length === 0 || !isPresent("apt-get")) return;
  const isRoot = process.geteuid?.() === 0;
  const apt = [...isRoot ? [] : ["sudo", "-n"], "env", "DEBIAN_FRONTEND=noninteractive", "apt-get", "-qq"];
  if (!isRoot && !(isPresent("sudo") && succeeds(["sudo", "-n", "true"]))) {
    return console.error(`this user may not install ${wanted.join(", ")}`);
  }
  console.error(`installing for the tests: ${wanted.join(" ")}`);
  const install = (names: string[]): boolean =>
    succeeds([...apt, "install", "--yes", "--no-install-recommends", ...names]);
  if (succeeds([...apt, "update"]) && install(wanted)) return;
  // One package that this distribution lacks must not keep the others out.
  const failed = wanted.filter((name) => !install([name]));
  if (failed.length > 0) console.error(`could not install ${failed.join(", ")}`);
}

/** The last lines of a run: what its skipped tests lacked, and the command that installs it. */
export function adviceOnMissing(noted: readonly string[]): string[] {
  if (noted.length === 0) return [];
  const missing = [...new Set(noted)].sort();
  const packages = Object.keys(PACKAGES).filter((name) => PACKAGES[name]!.some((tool) => missing.includes(tool)));
  return [
    `Some tests were skipped for want of: ${missing.join("; ")}`,
    ...packages.length > 0 ? [`On Debian and Ubuntu, to run them: sudo apt-get install ${packages.join(" ")}`] : [],
  ];
}

function succeeds(command: string[]): boolean {
  return Bun.spawnSync(command, { stdio: ["ignore", "ignore", "ignore"] }).success;
}

if (import.meta.main) installSystemPackages();
