import { constants, fstatSync, openSync } from "node:fs";
import { notStartedError } from "../../base/mod.ts";
import { storedSandboxes, workerNetwork } from "../../host/sandbox/mod.ts";
import { ownerOf, parseInstanceId, relaySocket } from "../../host/home/mod.ts";
import { pipeToTcp } from "../../net/tls/mod.ts";
import { ownedFile } from "../../host/sys/mod.ts";

/** The Linux open(2) flag that refers to a file of any kind without opening it. */
const O_PATH = 0o10000000;

/** The socket of an instance whose sandbox has no network; undefined for every other instance. */
export function sandboxSocketOf(instance: string): string | undefined {
  const id = parseInstanceId(instance);
  const pid = id && ownerOf(id)?.pid;
  const found = storedSandboxes().find(({ plan, worker }) => plan.instance === instance && worker?.pid === pid);
  return found === undefined || workerNetwork(found.plan) === "all" ? undefined : relaySocket(found.plan.ownFolder);
}

/** Like `pipeToTcp`, but to a Unix socket that a worker created. Refuses a symlink, which could point to any socket. */
export async function* relayToSandbox(bytes: AsyncIterable<Uint8Array>, path: string): AsyncGenerator<Uint8Array> {
  const fd = openSync(path, O_PATH | constants.O_NOFOLLOW);
  using _ = ownedFile(fd);
  if (!fstatSync(fd).isSocket()) {
    throw notStartedError("UNAVAILABLE", `relaying to ${path}: it is no socket`);
  }
  yield* pipeToTcp(bytes, { port: 0, path: `/proc/self/fd/${fd}` });
}
