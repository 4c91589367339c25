import { CellError } from "../../base/mod.ts";
import { OBJECTS_MAX } from "./git_limits.ts";
import { hostMessage } from "./host_message.ts";
import { type GitObject, objectHead, type PackEntry, Unpacker } from "./pack_entry.ts";
import { FLUSH, pktLine, PktLineReader } from "./pkt_lines.ts";

const HEADER_BYTES = 12;
/**
 * The side-band channels. The first byte of a pkt-line marks it as pack data, progress, or the server's fatal error.
 */
const BAND = { pack: 1, progress: 2, error: 3 } as const;

/**
 * Splits a fetch response into the pack and the rest. Throws UNAVAILABLE with the server's message if it reported a
 * fatal error.
 */
export function withoutPack(answer: Uint8Array): { pack: Buffer; rest: Buffer } {
  const parts: Buffer[] = [];
  let rest = "";
  for (const line of new PktLineReader().lines(answer)) {
    if (line === undefined || line[0] === BAND.progress) continue;
    if (line[0] === BAND.pack) parts.push(line.subarray(1));
    else if (line[0] === BAND.error || line.toString("latin1", 0, 4) === "ERR ") {
      const words = line.toString("utf8", line[0] === BAND.error ? 1 : 4);
      throw new CellError("UNAVAILABLE", `the server gave up: ${hostMessage(words)}`);
    } else rest += pktLine(line.toString());
  }
  return { pack: Buffer.concat(parts), rest: Buffer.from(rest + FLUSH) };
}

/**
 * Unpacks all objects of a pack, by hash. Throws RESOURCE_EXHAUSTED at the limits, and any kind of error for a damaged
 * pack.
 */
export function objectsOfPack(pack: Buffer): Map<string, GitObject> {
  if (pack.toString("latin1", 0, 4) !== "PACK") throw new Error("the server sent no pack");
  const count = pack.readUInt32BE(HEADER_BYTES - 4);
  if (count > OBJECTS_MAX) {
    throw new CellError("RESOURCE_EXHAUSTED", `the commit is over the limit of ${OBJECTS_MAX} objects`);
  }
  const unpacker = new Unpacker();
  const entries: (PackEntry & { offset: number })[] = [];
  for (let offset = HEADER_BYTES; entries.length < count; offset = entries.at(-1)!.end) {
    entries.push({ ...unpacker.entry((at, length) => pack.subarray(at, at + length), offset), offset });
  }
  // Resolve deltas as their bases become available. A delta without a base is never reached.
  const waiting = Map.groupBy(entries, ({ base }) => base);
  const ready = (waiting.get(undefined) ?? []).map((entry) => ({ offset: entry.offset, object: entry as GitObject }));
  const objects = new Map<string, GitObject>();
  for (const { offset, object } of ready) {
    const oid = new Bun.CryptoHasher("sha1").update(objectHead(object)).update(object.content).digest("hex");
    objects.set(oid, object);
    for (const base of [offset, oid]) {
      for (const delta of waiting.get(base) ?? []) {
        ready.push({ offset: delta.offset, object: unpacker.patched(object, delta.content) });
      }
      waiting.delete(base);
    }
  }
  return objects;
}
