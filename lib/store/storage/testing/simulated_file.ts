import type { Random } from "../../../base/sim/mod.ts";

/** Bytes that were written somewhere, or a new length. */
type Change = { readonly offset: number; readonly bytes: Uint8Array } | { readonly length: number };

const PAGE_BYTES = 4_096;
const SECTOR_BYTES = 512;

/** An error as the system reports it. */
export function systemError(code: string, message: string): Error {
  return Object.assign(new Error(`${code}: ${message}`), { code });
}

/** A file whose disk is behind what the system shows. */
export class SimulatedFile {
  /** The system shows this. */
  bytes: Uint8Array = new Uint8Array();
  #durable: Uint8Array = new Uint8Array();
  #unsynced: Change[] = [];

  constructor(private readonly chance: Random) {}

  write(bytes: Uint8Array, offset: number): void {
    this.#change({ offset, bytes });
  }

  truncate(length: number): void {
    this.#change({ length });
  }

  /** After a sync that fails, the system takes everything for written, and never tries again. */
  sync(fails: boolean): void {
    if (fails) {
      this.#arriveInPart();
      throw systemError("EIO", "the file was not synced");
    }
    for (const change of this.#unsynced.splice(0)) this.#durable = changed(this.#durable, change);
  }

  /** The power is gone. */
  loseUnsynced(): void {
    this.#arriveInPart();
    this.bytes = this.#durable.slice();
  }

  /** Gives what it did. */
  corrupt(): string {
    const length = this.chance.pick([1, SECTOR_BYTES, PAGE_BYTES]);
    const offset = Math.floor(this.chance.next() * this.bytes.length / length) * length;
    const isErased = this.chance.withProbability(0.5);
    const damage = new Uint8Array(Math.min(length, this.bytes.length - offset));
    if (!isErased) { for (let at = 0; at < damage.length; at++) damage[at] = this.chance.integer(0, 255); }
    this.bytes.set(damage, offset);
    return `${damage.length} bytes at ${offset} ${isErased ? "erased" : "overwritten"}`;
  }

  #change(change: Change): void {
    this.bytes = changed(this.bytes, change);
    this.#unsynced.push(change);
  }

  #arriveInPart(): void {
    const { chance } = this;
    for (const change of this.#unsynced.splice(0)) {
      if (chance.withProbability(0.3)) continue;
      if ("length" in change || chance.withProbability(0.3)) this.#durable = changed(this.#durable, change);
      else for (const part of this.#partsOf(change)) this.#durable = changed(this.#durable, part);
    }
  }

  /** A beginning that ends at any byte, or some of the sectors. */
  #partsOf({ offset, bytes }: { readonly offset: number; readonly bytes: Uint8Array }): Change[] {
    if (this.chance.withProbability(0.5)) {
      return [{ offset, bytes: bytes.subarray(0, this.chance.integer(0, bytes.length)) }];
    }
    const parts: Change[] = [];
    for (let at = 0; at < bytes.length;) {
      const end = Math.min(bytes.length, at + SECTOR_BYTES - (offset + at) % SECTOR_BYTES);
      if (this.chance.withProbability(0.5)) parts.push({ offset: offset + at, bytes: bytes.subarray(at, end) });
      at = end;
    }
    return parts;
  }
}

/** Changes bytes in place where their length allows it. */
function changed(bytes: Uint8Array, change: Change): Uint8Array {
  if ("length" in change) return resized(bytes, change.length);
  const end = change.offset + change.bytes.length;
  const target = end > bytes.length ? resized(bytes, end) : bytes;
  target.set(change.bytes, change.offset);
  return target;
}

function resized(bytes: Uint8Array, length: number): Uint8Array {
  const result = new Uint8Array(length);
  result.set(bytes.subarray(0, length));
  return result;
}
