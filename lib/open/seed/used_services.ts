import { mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tolerating } from "../../base/mod.ts";
import { assertServiceName, usedServicesDirectory } from "../../host/home/mod.ts";
import { authorityOf, type PublicKey } from "../../registry/mod.ts";

/** The maximum number of services in the list. The one that was used longest ago is forgotten. */
export const USED_MAX = 256;
/** The format, the author's key and the service. One empty file for each needs no lock between processes. */
const FILE_NAME = /^1\.([0-9a-f]{64})\.([a-z][a-z0-9-]*)$/;

/** An author's service that this machine calls, runs or has published. */
export interface UsedService {
  readonly authority: PublicKey;
  readonly service: string;
}

/**
 * Records that this machine uses a service, so that the agent seeds its open releases if seeding is on. Any process may
 * call it. Throws INVALID_ARGUMENT, and the errors of the file system.
 */
export function noteUsed(authority: PublicKey, service: string): void {
  assertServiceName(service);
  const folder = usedServicesDirectory();
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  writeFileSync(join(folder, `1.${authorityOf(authority).slice("ed25519:".length)}.${service}`), "", { mode: 0o600 });
  for (const name of newestFirst(folder).slice(USED_MAX)) rmSync(join(folder, name), { force: true });
}

/** The services that `noteUsed` has recorded, the most recent first. */
export function usedServices(): UsedService[] {
  return newestFirst(usedServicesDirectory()).map((name) => {
    const [, digits, service] = FILE_NAME.exec(name)!;
    return { authority: `ed25519:${digits}`, service: service! };
  });
}

function newestFirst(folder: string): string[] {
  return (tolerating(["ENOENT"], () => readdirSync(folder)) ?? []).filter((name) => FILE_NAME.test(name))
    .map((name) => ({ name, atMs: statSync(join(folder, name), { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
    .sort((a, b) => b.atMs - a.atMs)
    .map(({ name }) => name);
}
