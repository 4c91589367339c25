import { readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { runDirectory } from "../../host/home/mod.ts";

/** Matches the sockets of bridges. No service name has a dot, so clients cannot mistake them for instances. */
const SOCKET_PATTERN = /^bridge\.\d+\.sock$/;

/** The calling and the called service of a bridge. */
export interface BridgeTarget {
  /** The service that the bridge's clients call as; "cell" for commands and scripts. */
  readonly caller: string;
  readonly service: string;
  /** The species (API version) whose instances the bridge prefers. */
  readonly species: string | undefined;
}

/** The arguments of a bridge's process: CALLER SERVICE [SPECIES]. An agent may start a bridge of a later version with them. */
export function bridgeArguments({ caller, service, species }: BridgeTarget): string[] {
  return species === undefined ? [caller, service] : [caller, service, species];
}

/** Where the bridge with this pid listens. */
export function bridgeSocket(pid: number): string {
  return join(runDirectory(), `bridge.${pid}.sock`);
}

/** Removes the sockets of all bridges. Those of a former agent take no new connections, or were killed together with it. */
export function removeBridgeSockets(): void {
  const run = runDirectory();
  for (const name of readdirSync(run)) if (SOCKET_PATTERN.test(name)) rmSync(join(run, name), { force: true });
}
