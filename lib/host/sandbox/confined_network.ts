/**
 * Confined code without an image has no capability in its sandbox, so the launcher sets its network up from outside,
 * and only then becomes slirp4netns. Nothing that the code does can open the way out before the routes are closed.
 */
import { execute } from "../sys/mod.ts";
import { addVisitorRoute, closeNetworks, openOwnerOfNamespace } from "../sys/namespaces/mod.ts";
import { FIRST_FILE, passFileOn } from "./landlock_launcher.ts";
import { HELPER_FILES } from "./outbound_network.ts";
import { systemProgram } from "./system_programs.ts";

/** The launcher's first argument beside a sandbox. A `ConnectOrder`, the sandbox's pid and slirp4netns's command follow. */
export const CONNECT = "connect";
/** The launcher's first argument in a sandbox's network. The networks to close follow. */
export const CLOSE = "close";

/** The instructions for `connectConfined`, passed as JSON. */
export interface ConnectOrder {
  readonly launcher: readonly string[];
  readonly closed: readonly string[];
}

/** Closes the networks of a sandbox, and then executes slirp4netns for it. */
export function connectConfined([order, pid, ...slirp]: readonly string[]): never {
  const { launcher, closed }: ConnectOrder = JSON.parse(order!);
  const owner = openOwnerOfNamespace(Number(pid), "net");
  const network = `/proc/${pid}/ns/net`;
  const asOwner = (
    fd: number,
  ): string[] => [systemProgram("nsenter") ?? "nsenter", `--user=/proc/self/fd/${fd}`, "--preserve-credentials"];
  const stdio: ["ignore", "ignore", "ignore", ...number[]] = ["ignore", "ignore", "ignore", owner];
  if (
    !Bun.spawnSync([...asOwner(FIRST_FILE), `--net=${network}`, "--", ...launcher, CLOSE, ...closed], { stdio }).success
  ) process.exit(1);
  for (const fd of [owner, ...HELPER_FILES]) passFileOn(fd);
  // With `--userns-path` instead, slirp4netns 1.2 cannot enter its own sandbox as a normal user.
  const command = [...asOwner(owner), "--", ...slirp, "--netns-type=path", network, "eth0"];
  return execute({ command, env: {}, ignoredSignals: [], heldSignals: [] });
}

/** Sets up the network namespace of this process for confined code, and exits. */
export function closeConfined(closed: readonly string[]): never {
  addVisitorRoute();
  closeNetworks(["127.0.0.0/8", ...closed]);
  process.exit(0);
}
