/** Keeps a restore within its folders. A stolen deputy can write states, and a drill unpacks them outside of its sandbox. */
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { CellError } from "../../../base/mod.ts";
import { isServiceName } from "../../../host/home/mod.ts";
import { unpackBackup } from "../../home/mod.ts";
import type { State } from "../place/mod.ts";

const HASH = /^[0-9a-f]+$/;

/** Returns a state, or throws DATA_LOSS if one of its names would lead out of a restore's folders. */
export function withPlainNames(state: State): State {
  const { parts, services, events = [] } = state;
  const hashes = [
    ...parts.map(({ digest }) => digest),
    ...events.map(({ id }) => id),
    ...services.flatMap(({ release }) => release?.package ?? []),
  ];
  const odd = hashes.find((hash) => !HASH.test(hash)) ?? services.find(({ name }) => !isServiceName(name))?.name;
  if (odd === undefined) return state;
  throw new CellError("DATA_LOSS", `the backup's state has the invalid name ${JSON.stringify(odd)}`);
}

/** Unpacks one archive of a state. Throws DATA_LOSS for a link, through which the next archive could write anywhere. */
export async function unpackPart(archive: string, folder: string): Promise<void> {
  await unpackBackup(archive, folder);
  const data = join(folder, "data");
  if (existsSync(data) && hasLink(data)) throw new CellError("DATA_LOSS", "the backup's state has a symbolic link");
}

function hasLink(folder: string): boolean {
  return readdirSync(folder, { withFileTypes: true })
    .some((entry) => entry.isSymbolicLink() || (entry.isDirectory() && hasLink(join(folder, entry.name))));
}
