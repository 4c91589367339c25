import { constants, existsSync, readFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { dirname } from "node:path";
import { ByteReader, ByteWriter, KeyedMutex, orElse } from "../../base/mod.ts";
import { syncPath } from "../../host/sys/mod.ts";
import type { SentLog, Span } from "../replication/mod.ts";

const FORMAT = 1;
const SECTOR_BYTES = 512;
const CHECKED_BYTES = SECTOR_BYTES - 4;

/**
 * A `SentLog` in a file of one sector, which is overwritten in place, so that an update costs one disk sync. A missing
 * or damaged file counts as an empty log.
 */
export class SentFile implements SentLog {
  spans: readonly Span[];
  isInDoubt = false;
  readonly #mutex = new KeyedMutex();

  constructor(readonly path: string) {
    this.spans = orElse(() => decode(readFileSync(path)), []);
  }

  update(change: (spans: readonly Span[]) => readonly Span[]): Promise<void> {
    return this.#mutex.run("", async () => {
      const spans = change(this.spans);
      if (spans === this.spans && !this.isInDoubt) return;
      const isNew = !existsSync(this.path);
      await using file = await open(this.path, constants.O_WRONLY | constants.O_CREAT, 0o600);
      this.isInDoubt = true;
      await file.write(encode(spans), 0, SECTOR_BYTES, 0);
      await file.datasync();
      if (isNew) syncPath(dirname(this.path));
      this.spans = spans;
      this.isInDoubt = false;
    });
  }
}

function encode(spans: readonly Span[]): Buffer {
  const writer = new ByteWriter().uint53(FORMAT).uint53(spans.length);
  for (const { epoch, first, last } of spans) writer.uint53(epoch).uint53(first).uint53(last);
  const sector = Buffer.alloc(SECTOR_BYTES);
  sector.set(writer.finish());
  sector.writeUInt32BE(checksumOf(sector), CHECKED_BYTES);
  return sector;
}

function decode(sector: Buffer): Span[] {
  const reader = new ByteReader(sector);
  if (sector.readUInt32BE(CHECKED_BYTES) !== checksumOf(sector) || reader.uint53("the format") !== FORMAT) return [];
  return Array.from({ length: reader.uint53("the number of spans") }, () => ({
    epoch: reader.uint53("the epoch"),
    first: reader.uint53("the first counter"),
    last: reader.uint53("the last counter"),
  }));
}

function checksumOf(sector: Buffer): number {
  return Bun.hash.crc32(sector.subarray(0, CHECKED_BYTES));
}
