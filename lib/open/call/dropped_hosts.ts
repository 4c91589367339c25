import { CellError, DAY, jsonText } from "../../base/mod.ts";
import { droppedHostsFile, registryDirectory } from "../../host/home/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { readJsonFile } from "../../registry/mod.ts";

const VERSION = 1;
/** Addresses change owners, so a drop ends. */
const DROP_MS = 30 * DAY;
/** The maximum length of the list. The oldest drop gives way. */
const DROPS_MAX = 1024;

/** A host whose answer differed from a sample. Keys are free, so its address is dropped with it. */
export interface DroppedHost {
  /** `ed25519:KEY/SERVICE` */
  readonly name: string;
  readonly key: string;
  /** As `networkOfHost` returns it. */
  readonly network: string;
  readonly atMs: number;
}

/** Returns the drops of a service that have not ended. Throws FAILED_PRECONDITION for a damaged file. */
export function droppedHostsOf(name: string, nowMs: number): DroppedHost[] {
  return readDrops(nowMs).filter((one) => one.name === name);
}

/** Durably records a drop. */
export function storeDrop(drop: DroppedHost): void {
  const hosts = [...readDrops(drop.atMs), drop].slice(-DROPS_MAX);
  registryDirectory();
  replaceFile(droppedHostsFile(), `${jsonText({ version: VERSION, hosts }, 2)}\n`);
}

function readDrops(nowMs: number): DroppedHost[] {
  return readJsonFile(droppedHostsFile(), (value) => {
    const { version, hosts } = Object(value) as { version: unknown; hosts: DroppedHost[] };
    if (version !== VERSION) {
      throw new CellError("FAILED_PRECONDITION", `expected version ${VERSION}, found ${version}`);
    }
    return hosts.filter(({ atMs }) => nowMs - atMs < DROP_MS);
  }) ?? [];
}
