import { CellError } from "../../../base/mod.ts";
import { type Base, type Entry, foundingState, Raft, type SnapshotChunk, type Write } from "../../../raft/mod.ts";
import { Random } from "../../../base/sim/mod.ts";
import { drainMicrotasks } from "../../../host/sys/mod.ts";
import { beginFrame, finishFrame } from "../checksummed_frame.ts";
import { type OpenedStore, RaftLogStore } from "../raft_log_store.ts";
import { entryAt, ReferenceModel } from "./reference_model.ts";
import { SimulatedDisk } from "./simulated_disk.ts";

const FOUNDING = foundingState(["a", "b", "c"]);
const CONFIGURATION = {
  voters: ["a", "b", "c"],
  outgoing: [],
  learners: [],
  learnersNext: [],
  joining: [],
  autoLeave: false,
};
/** Short, so that there are many. */
const FILE_BYTES = 24_000;
const INCARNATIONS = 8;
const STEPS_MAX = 250;
const WRITES_IN_FLIGHT_MAX = 16;

/** A snapshot that a leader sends. */
interface Incoming {
  readonly snapshot: Base & { readonly id: string };
  readonly bytes: Uint8Array;
  offset: number;
}

/** One member's store on a bad disk, through several crashes. Throws when it finds what cannot be. */
export class FaultStorm {
  readonly #chance: Random;
  readonly #disk: SimulatedDisk;
  readonly #model = new ReferenceModel();
  #store!: RaftLogStore;
  #inFlight = 0;
  #hasFailed = false;
  #problem: Error | undefined;
  #isSaving = false;
  /** Never replaced from here on. */
  #committedIndex = 0;
  /** A checkpoint of this index was reported as saved. */
  #savedIndex = 0;
  #incoming: Incoming | undefined;
  #nextId = 1;
  readonly #snapshots = new Map<string, Incoming>();
  /** Writes that were reported as durable. */
  durableCount = 0;

  constructor(seed: number) {
    this.#chance = new Random(seed);
    this.#disk = new SimulatedDisk(this.#chance);
    this.#model.write({ ...FOUNDING, sequence: 0, chunks: [] });
    if (this.#chance.withProbability(0.3)) this.#disk.badSyncs = 0.01;
  }

  run(): void {
    for (let incarnation = 0; incarnation < INCARNATIONS; incarnation++) {
      this.#disk.capacityBytes = this.#chance.withProbability(0.1) ? this.#chance.integer(50_000, 200_000) : Infinity;
      if (this.#start()) this.#live();
      this.#disk.crash(this.#chance.withProbability(0.7) ? "power" : "process");
    }
    this.#damage();
  }

  /** False if there was a crash before the store was open, or it could not be opened. */
  #start(): boolean {
    const stepsMax = this.#chance.withProbability(0.3) ? this.#chance.integer(0, 20) : Infinity;
    const opened = this.#open(stepsMax);
    if (opened === undefined) return false;
    if (opened instanceof CellError && opened.code !== "DATA_LOSS") return false;
    if (opened instanceof Error) throw opened;
    this.#check(opened);
    this.#store = opened.store;
    return true;
  }

  #open(stepsMax = Infinity): OpenedStore | Error | undefined {
    return this.#wait(RaftLogStore.open(this.#disk, { founding: FOUNDING, fileBytes: FILE_BYTES }), stepsMax);
  }

  /** What a promise gives, or why not; undefined if that takes more steps of the disk. */
  #wait<T>(promise: Promise<T>, stepsMax = Infinity): T | Error | undefined {
    let result: T | Error | undefined;
    promise.then((value) => result = value, (error) => result = error);
    drainMicrotasks();
    for (let steps = 0; result === undefined && steps < stepsMax; steps++) {
      if (!this.#disk.step()) throw new Error("the store waits for nothing");
    }
    return result;
  }

  #check({ store, stored }: OpenedStore): void {
    this.#model.resume(stored);
    // It throws at what no member can have written.
    new Raft("a", stored, {}, () => 0, 0);
    if (stored.appliedIndex < this.#savedIndex) {
      throw new Error(`the state machine is as of ${stored.appliedIndex}, after one of ${this.#savedIndex} was saved`);
    }
    this.#checkMachine(store, stored.appliedIndex);
    this.#hasFailed = false;
    this.#isSaving = false;
    this.#inFlight = 0;
    this.#savedIndex = stored.appliedIndex;
    // A snapshot that was on its way may be lost.
    this.#committedIndex = Math.max(Math.min(this.#committedIndex, this.#nextIndex - 1), stored.appliedIndex);
    this.#incoming = undefined;
    const partial = stored.partialSnapshot;
    if (partial !== undefined) this.#incoming = { ...this.#snapshots.get(partial.id)!, offset: partial.offset };
  }

  #checkMachine(store: RaftLogStore, index: number): void {
    const read = this.#wait(Array.fromAsync(store.readCheckpoint()));
    if (!Array.isArray(read)) throw read;
    const expected = index === 0 ? new Uint8Array() : machineAt(index);
    if (!Buffer.concat(read).equals(expected)) throw new Error(`the state machine as of ${index} is another one`);
  }

  #live(): void {
    const steps = this.#chance.integer(1, STEPS_MAX);
    for (let step = 0; step < steps && !this.#hasFailed; step++) {
      if (this.#chance.withProbability(0.7)) this.#disk.step();
      else if (this.#chance.withProbability(0.2)) this.#save();
      else if (this.#chance.withProbability(0.1)) this.#send();
      else if (this.#inFlight < WRITES_IN_FLIGHT_MAX) this.#write();
      if (this.#problem !== undefined) throw this.#problem;
    }
  }

  #write(): void {
    const chance = this.#chance;
    const { ballot, base } = this.#model.now;
    const write = {
      sequence: 1,
      ballot: chance.withProbability(0.3)
        ? { term: ballot.term + 1, votedFor: chance.pick([undefined, "a", "b"]) }
        : undefined,
      chunks: chance.withProbability(0.2) ? this.#nextChunks() : [],
      base: undefined as Base | undefined,
      entries: [] as Entry[],
    };
    const installed = write.chunks.find(({ isLast }) => isLast)?.snapshot;
    if (installed !== undefined) this.#committedIndex = installed.index;
    const compactTo = chance.integer(base.index, this.#savedIndex);
    if (installed !== undefined) write.base = { ...installed };
    else if (compactTo > base.index) {
      write.base = { index: compactTo, term: entryAt(this.#model.now, compactTo)!.term, configuration: CONFIGURATION };
    }
    const term = (write.ballot ?? ballot).term;
    const last = installed?.index ?? this.#model.now.entries.at(-1)?.index ?? base.index;
    const first = chance.withProbability(0.8)
      ? last + 1
      : chance.integer(Math.max(this.#committedIndex, compactTo) + 1, last + 1);
    write.entries = Array.from({ length: chance.integer(0, 4) }, (_, at) => this.#newEntry(first + at, term));
    this.#submit(write, installed?.index);
  }

  #submit(write: Write, installedIndex = 0): void {
    this.#model.write(write);
    const number = this.#model.lastNumber;
    this.#inFlight++;
    this.#store.write(write).then(() => {
      this.#inFlight--;
      this.durableCount++;
      this.#model.report(number);
      this.#savedIndex = Math.max(this.#savedIndex, installedIndex);
    }, () => this.#hasFailed = true);
    drainMicrotasks();
  }

  #newEntry(index: number, term: number): Entry {
    const data = new Uint8Array(this.#chance.withProbability(0.1) ? this.#chance.integer(0, 9_000) : 12);
    if (data.length >= 4) new DataView(data.buffer).setUint32(0, this.#nextId++);
    return { index, term, kind: "command", data };
  }

  /** The next piece of a snapshot, or the first of another one. */
  #nextChunks(): SnapshotChunk[] {
    if (this.#incoming === undefined || this.#chance.withProbability(0.1)) {
      const { ballot: { term } } = this.#model.now;
      const index = this.#committedIndex + this.#chance.integer(1, 9);
      const bytes = finishFrame(beginFrame(0).raw(machineAt(index)), 0);
      const snapshot = { id: `../${this.#nextId++}`, index, term, configuration: CONFIGURATION };
      this.#incoming = { snapshot, bytes, offset: 0 };
      this.#snapshots.set(snapshot.id, this.#incoming);
    }
    const { snapshot, bytes, offset } = this.#incoming;
    // The log has gone past it, or has another term already.
    if (snapshot.index <= this.#committedIndex || snapshot.term !== this.#model.now.ballot.term) {
      this.#incoming = undefined;
      return [];
    }
    const end = Math.min(bytes.length, offset + this.#chance.integer(1, bytes.length));
    const isLast = end === bytes.length;
    this.#incoming = isLast ? undefined : { snapshot, bytes, offset: end };
    return [{ snapshot, offset, data: bytes.slice(offset, end), isLast }];
  }

  #save(): void {
    const { entries } = this.#model.now;
    const candidates = entries.filter(({ index }) => index > this.#committedIndex && this.#model.isStable(index));
    if (this.#isSaving || candidates.length === 0) return;
    const { index } = this.#chance.pick(candidates);
    this.#committedIndex = index;
    this.#isSaving = true;
    this.#store.saveCheckpoint(index, inParts(machineAt(index))).then(() => {
      this.#isSaving = false;
      this.#savedIndex = Math.max(this.#savedIndex, index);
    }, (error) => {
      this.#isSaving = false;
      if (error.code !== "RESOURCE_EXHAUSTED") this.#hasFailed = true;
    });
    drainMicrotasks();
  }

  /** Another member gets the newest checkpoint. */
  #send(): void {
    this.#store.readPiece({ for: "b", id: undefined, indexMin: 0, offset: 0 }).then((piece) => {
      const expected = piece && finishFrame(beginFrame(0).raw(machineAt(piece.index)), 0);
      if (expected !== undefined && !Buffer.from(piece!.data).equals(expected)) {
        this.#problem = new Error(`a piece of ${piece!.id} is wrong`);
      }
    }, (error) => this.#problem = error);
    drainMicrotasks();
  }

  /** On a disk at rest, any damage is harmless or reported. */
  #damage(): void {
    this.#disk.badSyncs = 0;
    this.#disk.capacityBytes = Infinity;
    if (!this.#start()) return;
    this.#submit({
      sequence: 1,
      ballot: undefined,
      chunks: [],
      base: undefined,
      entries: [this.#newEntry(this.#nextIndex, this.#model.now.ballot.term)],
    });
    while (this.#disk.step());
    this.#disk.crash("process");
    const done = this.#disk.corrupt();
    const opened = this.#open();
    if (opened instanceof CellError && opened.code === "DATA_LOSS") return;
    if (opened === undefined || opened instanceof Error) throw opened;
    try {
      this.#check(opened);
    } catch (error) {
      if (error instanceof CellError && error.code === "DATA_LOSS") return;
      throw new Error(`${done}: ${(error as Error).message}`, { cause: error });
    }
  }

  get #nextIndex(): number {
    const { entries, base } = this.#model.now;
    return (entries.at(-1)?.index ?? base.index) + 1;
  }
}

/** A state machine that has applied everything up to `index`. */
function machineAt(index: number): Uint8Array {
  const bytes = new Uint8Array(index * 7 % 3_000);
  for (let at = 0; at < bytes.length; at++) bytes[at] = index + at;
  return bytes;
}

async function* inParts(bytes: Uint8Array): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += 1_000) yield bytes.subarray(at, at + 1_000);
}
