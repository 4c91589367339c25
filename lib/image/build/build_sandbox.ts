import { chownSync, closeSync, mkdirSync } from "node:fs";
import { errorCode, outputLines } from "../../base/mod.ts";
import {
  CONNECT_OUTBOUND,
  freeSubnet,
  installCommand,
  outboundHelper,
  outboundProblem,
  systemFiles,
  systemProgram,
} from "../../host/sandbox/mod.ts";
import { anonymousFile, effectiveUserId, textIfReadable } from "../../host/sys/mod.ts";
import { imageProblem, IPV6, IPV6_NETWORKS } from "../container/mod.ts";
import { FIRST_ID_UNDER_ROOT, hasIds, mapIds } from "./id_maps.ts";

/** The path of the writable folder in the sandbox. */
export const WORK = "/build";

/** The programs that a build needs beyond those of an image, with their packages. */
const PROGRAMS = { buildah: "buildah", crun: "crun", newuidmap: "uidmap", ip: "iproute2", tar: "tar" };
const PATH = "/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin";
/** The descriptors up to 9 belong to `outboundHelper`. */
const FIRST_DATA_FD = 10;
/** The routes of `setUpNetwork`, which keep a socket that is bound to eth0 away from the machine's loopback. */
const CONNECT = `ip route add unreachable 127.0.0.0/8
ipv6=/proc/sys/net/ipv6/conf/default/accept_ra
[ ! -e $ipv6 ] || echo 0 >$ipv6
${CONNECT_OUTBOUND}
if [ -e $ipv6 ] && ip address add ${IPV6.container}/64 dev eth0 nodad; then
  for network in ${IPV6_NETWORKS.join(" ")}; do ip route add $network via ${IPV6.gateway}; done
fi`;
/** The same for a limited person's build, which gets no IPv6: see `closeNetworks`. */
const connectWithout = (closed: readonly string[]): string =>
  `ipv6=/proc/sys/net/ipv6/conf/default/disable_ipv6
[ ! -e $ipv6 ] || echo 1 >$ipv6
for network in 127.0.0.0/8 ${closed.join(" ")}; do ip route add unreachable $network; done
${CONNECT_OUTBOUND}`;
/** Runs a command as the root of a build. That user cannot enter the home, so it finds the folder at /tmp. */
const LEAVE_ROOT = `mount --bind "$0" /tmp &&
  exec setpriv --reuid=${FIRST_ID_UNDER_ROOT} --regid=${FIRST_ID_UNDER_ROOT} --clear-groups "$@"`;

/** How the agent runs and follows a sandbox. */
export interface SandboxOptions {
  /** Starts the sandbox under its limits; see `Limiter.start`. @default without limits */
  start?<Child extends { readonly pid: number }>(spawn: (options: { cgroup?: string }) => Child): Child;
  readonly signal?: AbortSignal;
  /** The result of `closedNetworks`, for a confined build. */
  readonly closed?: readonly string[] | undefined;
  /** Gets the output. The script waits while this does. */
  onLine(line: string): void | Promise<void>;
}

/** A shell's script for the sandbox. */
export interface Script {
  readonly text: string;
  readonly args?: readonly string[];
  /** Files that exist only in memory, by their path in the sandbox. */
  readonly files?: Readonly<Record<string, string>>;
  readonly input?: AsyncIterable<Uint8Array>;
  /** @default false */
  readonly hasNetwork?: boolean;
}

/** Why this machine cannot build a Dockerfile, with the remedy; undefined if it can. */
export function buildProblem(): string | undefined {
  const ofImages = imageProblem() ?? outboundProblem();
  if (ofImages !== undefined) return ofImages;
  const missing = Object.entries(PROGRAMS).filter(([program]) => Bun.which(program, { PATH }) === null);
  if (missing.length > 0) {
    const install = installCommand(missing.map(([, name]) => name).join(" "));
    return `${missing[0]![0]} is not installed: ${install}`;
  }
  if (hasIds()) return undefined;
  return "the agent's user has no subordinate ids. Give it 65536 of them in /etc/subuid and /etc/subgid. " +
    "On a server, `cell setup` does that";
}

/** Runs a script as root of a new sandbox, with `folder` at `WORK`. Resolves to its exit code. It ends with the agent. */
export async function runInSandbox(folder: string, script: Script, options: SandboxOptions): Promise<number> {
  await using child = spawnSandbox(folder, script, options);
  const output = (async (): Promise<void> => {
    for await (const line of outputLines(child.stderr)) await options.onLine(line);
  })();
  // bubblewrap reports its child, and waits for one byte. It reports nothing if it has failed.
  const { value: status } = await child.stdout.getReader().read();
  if (status !== undefined) {
    await mapIds(Number(/"child-pid": (\d+)/.exec(Buffer.from(status).toString())![1]));
    await feed(child.stdin, script.input);
  }
  await output;
  await child.exited;
  options.signal?.throwIfAborted();
  return await child.exited;
}

async function feed(stdin: Bun.FileSink, input: Script["input"]): Promise<void> {
  try {
    await stdin.write("\n");
    for await (const chunk of input ?? []) await Promise.all([stdin.write(chunk), stdin.flush()]);
    await stdin.end();
  } catch (error) {
    // The script has ended, and its output tells why.
    if (errorCode(error) !== "EPIPE") throw error;
  }
}

function spawnSandbox(
  folder: string,
  { text, args = [], files = {}, hasNetwork = false }: Script,
  { start = (spawn) => spawn({}), signal, closed }: SandboxOptions,
): Bun.Subprocess<"pipe", "pipe", "pipe"> {
  using cleanup = new DisposableStack();
  const isRoot = effectiveUserId() === 0;
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  if (isRoot) chownSync(folder, FIRST_ID_UNDER_ROOT, FIRST_ID_UNDER_ROOT);
  const subnet = freeSubnet();
  const helper = hasNetwork ? outboundHelper(subnet) : undefined;
  const data = Object.entries({ ...files, "/etc/resolv.conf": resolverFile(subnet) });
  const descriptors = [
    ...["ignore", ...helper?.files ?? Array(4).fill("ignore"), "ignore", "ignore"],
    ...data.map(([, content]) => anonymousFile(content)),
  ];
  for (const fd of descriptors) if (typeof fd === "number") cleanup.adopt(fd, closeSync);
  const shown = [...systemFiles().filter((path) => path !== "/etc/resolv.conf"), "/etc/containers"];
  const connect = closed === undefined ? CONNECT : connectWithout(closed);
  const command = [
    // When the processors or the memory are short, the services come first. 39 leads from any priority to the last.
    ["nice", "-n", "39", "choom", "-n", "1000", "--", ...helper?.command ?? []],
    isRoot ? ["unshare", "--mount", "sh", "-c", LEAVE_ROOT, folder] : [],
    [systemProgram("bwrap")!, "--unshare-all", "--unshare-user", "--die-with-parent", "--new-session"],
    // The helper has bubblewrap's first report.
    [...helper?.options ?? [], helper ? "--json-status-fd" : "--info-fd", "1"],
    ["--userns-block-fd", "0", "--uid", "0", "--gid", "0", "--cap-add", "ALL"],
    ["--proc", "/proc", "--dev", "/dev"],
    shown.flatMap((path) => ["--ro-bind-try", path, path]),
    // Without control groups in sight, crun tries to make none.
    ["/run", "/tmp", "/var/tmp", "/sys/fs/cgroup"].flatMap((path) => ["--tmpfs", path]),
    data.flatMap(([path], index) => ["--perms", "0644", "--file", String(FIRST_DATA_FD + index), path]),
    ["--bind", isRoot ? "/tmp" : folder, WORK, "--chdir", WORK],
    ["sh", "-ec", ["exec >&2; umask 022", hasNetwork ? connect : "", text].join("\n"), "build", ...args],
  ].flat();
  const stdio = ["pipe", "pipe", "pipe", ...descriptors] as ["pipe", "pipe", "pipe"];
  return start((group) =>
    Bun.spawn(command, { ...group, ...signal && { signal }, killSignal: "SIGKILL", cwd: "/", env: { PATH }, stdio })
  );
}

/** slirp4netns passes queries on to the machine's first name server of each family. */
function resolverFile(subnet: string): string {
  const lines = (textIfReadable("/etc/resolv.conf") ?? "").split("\n").map((line) =>
    line.replace(
      /^nameserver\s+(\S+).*/,
      (_, address) => `nameserver ${address.includes(":") ? IPV6.nameServer : `${subnet}.3`}`,
    )
  );
  return [...new Set(lines), ""].join("\n");
}
