/**
 * slirp4netns connects the network namespace of an image to the machine's network, except for its loopback. It has to
 * run outside of the sandbox, so a shell starts it beside bubblewrap. It then shares the instance's limits and process
 * group, and outlives the agent as the worker does.
 *
 * Two pipes lead to it. Through the first, bubblewrap tells the sandbox's pid and the worker asks for the start;
 * slirp4netns ends when that pipe closes. Through the second it reports that it is ready.
 */
import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { errorCode, MINUTE, SECOND } from "../../base/mod.ts";
import { effectiveUserId, isHungUp, isReadableWithin, makePipe } from "../sys/mod.ts";
import { installCommand, systemProgram } from "./system_programs.ts";
import { USUAL_SUBNET } from "./container_subnet.ts";

/** The worker's ends of the pipes. They follow its one other file, and the helper's ends follow them. */
const ORDERS_FD = 4;
const READY_FD = 5;
/** Long, since a slow machine must not start a program before its network. `cell exec` has no other limit. */
const READY_MS_MAX = 5 * MINUTE;
const TUN_DEVICE = "/dev/net/tun";

/** The helper's ends of the pipes. */
export const HELPER_FILES: readonly number[] = [6, 7];
/** Set for a worker that has to call `connectOutbound` although it runs no image. */
export const OUTBOUND_VARIABLE = "CELL_SANDBOX_OUTBOUND";
const OUTBOUND_CHECK_MS = 5 * SECOND;

/** Only the first pid counts, because the sandbox can write into the pipe too. */
function script(connector: readonly string[]): string {
  const [before, after] = connector.length === 0
    ? ["", '"$pid" eth0']
    : [`${connector.map(quoted).join(" ")} "$pid"`, ""];
  return `slirp=$1 cidr=$2 unshare=$3 sandbox=$4 pid=; shift 4
(
  cd /; exec <&6 >/dev/null 2>&1 3<&- 4>&- 5<&- 8<&-
  while read -r key value; do case $key in
    '"child-pid":') pid=\${pid:-\${value%,}};;
    start) exec ${before} \${unshare:+"$unshare" -m} "$slirp" -c -m 65520 --cidr "$cidr" --disable-host-loopback \\
      --enable-ipv6 $sandbox --enable-seccomp -e 6 -r 7 ${after};;
  esac; done
) &
exec "$@" 9>&4 6<&- 7>&-`;
}

function quoted(word: string): string {
  return `'${word.replaceAll("'", "'\\''")}'`;
}

/** Why images have no outbound network on this machine, with the remedy; undefined if they have one. */
export function outboundProblem(): string | undefined {
  if (systemProgram("slirp4netns") === null) return `slirp4netns is not installed: ${installCommand("slirp4netns")}`;
  try {
    return void closeSync(openSync(TUN_DEVICE, "r+"));
  } catch (error) {
    const remedy = errorCode(error) === "EACCES" ? `sudo chmod 666 ${TUN_DEVICE}` : "sudo modprobe tun";
    return `this user cannot open ${TUN_DEVICE} (${errorCode(error)}): \`${remedy}\``;
  }
}

/** The additions to a launch of bubblewrap. */
export interface OutboundHelper {
  /** The words that go before bubblewrap's command. */
  readonly command: readonly string[];
  readonly options: readonly string[];
  /** The descriptors 4 to 7. Only bubblewrap's options may follow them. */
  readonly files: readonly number[];
}

/** Prepares slirp4netns for one sandbox. The caller closes the files. `connector` calls `connectConfined`. */
export function outboundHelper(subnet: string = USUAL_SUBNET, connector: readonly string[] = []): OutboundHelper {
  const orders = makePipe();
  const ready = makePipe();
  // Under root, the sandbox of slirp4netns 1.2 unmounts the machine's own shared mounts, such as /dev/pts. So root gives
  // it private copies of the mounts first, or else no sandbox.
  const unshare = effectiveUserId() === 0 ? systemProgram("unshare") : "";
  const confinement = unshare === null ? ["", ""] : [unshare, "--enable-sandbox"];
  const slirp = systemProgram("slirp4netns") ?? "slirp4netns";
  return {
    command: ["/bin/sh", "-c", script(connector), "cell-network", slirp, `${subnet}.0/24`, ...confinement],
    options: ["--info-fd", "9"],
    files: [orders.writeFd, ready.readFd, orders.readFd, ready.writeFd],
  };
}

/** In a sandbox that was started with `outboundHelper`: starts slirp4netns, and returns whether it works. Blocks. */
export function connectOutbound(): boolean {
  writeSync(ORDERS_FD, "\nstart\n");
  return isReadableWithin(READY_FD, READY_MS_MAX) && readSync(READY_FD, Buffer.alloc(1)) === 1;
}

/** The same as a line of a shell's script, which fails if slirp4netns does. */
export const CONNECT_OUTBOUND: string = `printf '\\nstart\\n' >&${ORDERS_FD}; [ -n "$(head -c 1 <&${READY_FD})" ]`;

/** Exits if slirp4netns ends after `connectOutbound`, so that both start anew. `who` begins the message. */
export function exitWithOutbound(who: string, log: (line: string) => void): void {
  setInterval(() => {
    if (!isHungUp(ORDERS_FD)) return;
    log(`error: ${who} has lost its outbound network, because slirp4netns has ended`);
    process.exit(1);
  }, OUTBOUND_CHECK_MS).unref();
}

/** Gives a confined worker without an image its way out. Does nothing for another worker. Blocks. */
export function connectIfConfined(log: (line: string) => void): void {
  if (process.env[OUTBOUND_VARIABLE] === undefined) return;
  delete process.env[OUTBOUND_VARIABLE];
  if (connectOutbound()) exitWithOutbound("the service", log);
  else log("warn: the service has no outbound network, because slirp4netns did not start");
}
