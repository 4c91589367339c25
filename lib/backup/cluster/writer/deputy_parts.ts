/** The archives of a deputy's state: the cluster's part of its home, and nothing that belongs to the node. */
import { join } from "node:path";
import { exportSettings, SealKey } from "../../../fleet/artifacts/mod.ts";
import { keysDirectory, recordsFile, sealedFolder } from "../../../host/home/mod.ts";
import { type BackupEntry, STORE_SNAPSHOT } from "../../home/mod.ts";
import { ignoreDamage } from "../../../data/backup/mod.ts";
import type { Place } from "../place/mod.ts";
import { type HomeFacts, type Part, releaseParts } from "./home_parts.ts";

/** Returns the parts like `homeParts`, without the packages and blobs that the writer's newest state has. */
export async function deputyParts(place: Place, scratch: string, facts: HomeFacts): Promise<Part[]> {
  const newest = (await place.states()).at(-1);
  const ofWriter = newest && await place.readState(newest).catch(ignoreDamage);
  const stored = new Set(ofWriter?.parts.map(({ name }) => name));
  const publicKey = Uint8Array.fromHex(place.access.keys.publicKey);
  return [
    { name: "records", isImmutable: false, entries: () => recordEntries(scratch, facts.records, publicKey) },
    { name: "store", isImmutable: false, entries: () => STORE_SNAPSHOT.entries(scratch, () => {}) },
    ...releaseParts(scratch, facts).filter(({ name }) => !stored.has(name)),
  ];
}

function* recordEntries(scratch: string, records: string, publicKey: Uint8Array): Generator<BackupEntry, void, void> {
  yield { path: "fleet.records", source: recordsFile(), meaning: records };
  const folders = { from: sealedFolder(), to: join(scratch, "sealed") };
  // A grant has other bytes each time.
  for (const [id, isGranted] of exportSettings(folders, SealKey.load(keysDirectory()), publicKey)) {
    yield { path: `sealed/${id}`, source: join(folders.to, id), meaning: String(isGranted) };
  }
}
