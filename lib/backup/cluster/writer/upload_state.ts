import { rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { MIB, sum } from "../../../base/mod.ts";
import { type Ages, ignoreDamage } from "../../../data/backup/mod.ts";
import { ArchiveWriter } from "../../home/mod.ts";
import {
  type ClusterFacts,
  isOutdated,
  type Place,
  type SavedPart,
  sealPiece,
  type State,
  STATE_FORMAT,
  stateName,
} from "../place/mod.ts";
import { deputyParts } from "./deputy_parts.ts";
import { pruneDeputyStates } from "./deputy_upkeep.ts";
import { BUSY_PARTS, type HomeFacts, homeParts, type Part } from "./home_parts.ts";
import { lostPieces, prune } from "./upkeep.ts";

const PIECE_BYTES = 4 * MIB;

/** The agent's order for one upload. */
export interface UploadOrder {
  readonly facts: ClusterFacts;
  readonly home: HomeFacts;
  readonly isDeputy: boolean;
  /** See `Survey.storeAtMs`. */
  readonly storeAtMs: number | undefined;
  /** Whether to read the `BUSY_PARTS`. Otherwise the state has those of the one before. */
  readonly readsBusyParts: boolean;
  /** Whether to check the stored pieces first, and upload the parts again that have lost one. */
  readonly verifies: boolean;
  /** The pieces that the weekly proof could not read. */
  readonly suspects: readonly string[];
  /** The ages of the states, for pruning. */
  readonly ages: Ages;
  /** Whether to prune after a new state. */
  readonly prunes: boolean;
  /** Whether the last upload has failed. It may have left pieces behind, or found the place full. */
  readonly isRetry: boolean;
}

/** The result of an upload. */
export interface Uploaded {
  /** The name of the newest state. */
  readonly state: string;
  /** The names of its pieces. */
  readonly pieces: readonly string[];
  /** The size of the archives of `BUSY_PARTS` that it has read. */
  readonly busyBytes: number;
  /** Whether stored pieces were missing or damaged. */
  readonly wasDamaged: boolean;
}

/** Stores a state of the home, unless it equals the newest. It blocks for long, so the agent runs it in a child. */
export async function uploadState(whole: Place, scratch: string, order: UploadOrder): Promise<Uploaded> {
  const place = order.isDeputy ? whole.ofDeputy() : whole;
  const { number: generation } = await place.assertOwn();
  if (order.isRetry) await prune(place, order.ages);
  const timeMs = Date.now();
  const newest = (await place.states()).at(-1);
  const before = newest && await place.readState(newest).catch(ignoreDamage);
  // A new key has to restore the next state alone, and the writer may be deleting an outdated state of the deputy.
  const isSpent = newest &&
    (order.isDeputy
      ? isOutdated(newest, { generation, timeMs })
      : newest.generation !== generation && await place.hasOtherKey(newest));
  const reusable = isSpent ? undefined : before;
  const lost = order.verifies && reusable ? await lostPieces(place, reusable, order.suspects) : new Set<string>();
  const intact = reusable?.parts.filter(({ pieces }) => !pieces.some((piece) => lost.has(piece))) ?? [];
  const stored = new Map(intact.map((part) => [part.name, part]));
  const parts: SavedPart[] = [];
  const busySizes: number[] = [];
  const archive = join(scratch, "archive");
  for (const part of order.isDeputy ? await deputyParts(whole, scratch, order.home) : homeParts(scratch, order.home)) {
    const known = stored.get(part.name);
    const isBusy = BUSY_PARTS.includes(part.name);
    if (known !== undefined && (part.isImmutable || (isBusy && !order.readsBusyParts))) {
      parts.push(known);
      continue;
    }
    rmSync(archive, { force: true });
    const digest = await Promise.try(() => writeArchive(archive, part, order.facts.node))
      .catch((error: unknown) => part.isOptional ? ignoreDamage(error) : Promise.reject(error));
    if (digest === undefined) continue;
    if (isBusy) busySizes.push(statSync(archive).size);
    parts.push(digest === known?.digest ? known : { name: part.name, digest, pieces: await upload(place, archive) });
  }
  // A node that has just started has not reached the store yet, and still has the keys of its last state.
  const storeAtMs = Math.max(
    order.readsBusyParts ? order.storeAtMs ?? 0 : 0,
    reusable ? reusable.storeAtMs ?? newest!.timeMs : 0,
  );
  const state: State = {
    format: STATE_FORMAT,
    ...order.facts,
    parts,
    ...order.storeAtMs !== undefined && { storeAtMs },
  };
  let name = newest?.name;
  if (name === undefined || !Bun.deepEquals(state, before)) {
    name = stateName({ generation, sequence: (newest?.sequence ?? 0) + 1, timeMs, releases: state.releases });
    await writeVerified(place, name, Buffer.from(JSON.stringify(state)));
    if (order.prunes) await prune(place, order.ages);
    if (order.prunes && !order.isDeputy) await pruneDeputyStates(place);
  }
  const wasDamaged = lost.size > 0 || (newest !== undefined && !before);
  return { state: name, pieces: parts.flatMap(({ pieces }) => pieces), busyBytes: sum(busySizes), wasDamaged };
}

/** Returns the hash of the archive's paths and contents. */
function writeArchive(path: string, part: Part, node: string): string {
  using writer = new ArchiveWriter(path, { node, createdAt: Date.now() });
  for (const entry of part.entries()) writer.add(entry);
  writer.end();
  return writer.contentDigest;
}

/** Returns the names of the pieces. */
async function upload(place: Place, path: string): Promise<string[]> {
  const file = Bun.file(path);
  const names: string[] = [];
  for (let at = 0; at < file.size; at += PIECE_BYTES) {
    const name = `pieces/${crypto.randomUUID()}`;
    await writeVerified(place, name, sealPiece(place.access.keys, await file.slice(at, at + PIECE_BYTES).bytes()));
    names.push(name);
  }
  return names;
}

async function writeVerified({ cluster }: Place, name: string, content: Uint8Array): Promise<void> {
  await cluster.write(name, content);
  await cluster.read(name);
}
