import type { Random } from "../../../base/sim/mod.ts";
import { drainMicrotasks } from "../../../host/sys/mod.ts";
import type { Disk, DiskFile } from "../disk.ts";
import { SimulatedFile, systemError } from "./simulated_file.ts";

/** An operation that was asked for. A crash finds it done, not done, or done in part. */
interface Operation {
  readonly act: () => void;
  readonly actInPart?: () => void;
}

/**
 * A folder on a bad disk. What was asked for happens when `step` says so, in any order; what was not synced is lost in a
 * crash, in part.
 */
export class SimulatedDisk implements Disk {
  readonly path = "/simulated";
  /** The system shows these. */
  #files = new Map<string, SimulatedFile>();
  /** These have their names after a crash. */
  #durableFiles = new Map<string, SimulatedFile>();
  #renamed: { readonly name: string; readonly file: SimulatedFile | undefined }[] = [];
  #operations: Operation[] = [];
  #runsByItself = false;
  /** How likely a sync fails. */
  badSyncs = 0;
  capacityBytes = Infinity;

  constructor(private readonly chance: Random) {}

  /** Does one of the things that were asked for, and lets the program go on. False if there are none. */
  step(): boolean {
    const at = this.chance.integer(0, this.#operations.length - 1);
    const [operation] = this.#operations.splice(at, 1);
    operation?.act();
    drainMicrotasks();
    return operation !== undefined;
  }

  /** Does everything at once from now on. */
  runByItself(): void {
    this.#runsByItself = true;
  }

  /** The process is gone; with the power, everything that was not synced is in danger. */
  crash(kind: "process" | "power"): void {
    for (const { actInPart } of this.#operations) if (this.chance.withProbability(0.5)) actInPart?.();
    this.#operations = [];
    if (kind === "process") return;
    for (const file of new Set([...this.#files.values(), ...this.#durableFiles.values()])) file.loseUnsynced();
    this.#renameSome();
    this.#files = new Map(this.#durableFiles);
  }

  /** Damages a page, a sector or a byte, half of the time of the newest log file. Gives what it did. */
  corrupt(): string {
    const names = [...this.#files.keys()].sort();
    const newest = names.findLast((name) => name.endsWith(".log"));
    const name = newest !== undefined && this.chance.withProbability(0.5) ? newest : this.chance.pick(names);
    return `${name}: ${this.#files.get(name)!.corrupt()}`;
  }

  list(): Promise<string[]> {
    return this.#later(() => [...this.#files.keys()]);
  }

  open(name: string): Promise<DiskFile> {
    return this.#later(() => {
      const file = this.#files.get(name) ?? new SimulatedFile(this.chance);
      if (!this.#files.has(name)) this.#rename(name, file);
      const write = (bytes: Uint8Array, offset: number): Promise<void> => {
        const copy = bytes.slice();
        return this.#later(() => this.#write(file, copy, offset), () => file.write(this.#part(copy), offset));
      };
      const sync = () => this.#later(() => file.sync(this.chance.withProbability(this.badSyncs)));
      return {
        write,
        writeSynced: (bytes, offset) => write(bytes, offset).then(sync),
        truncate: (length) => this.#later(() => file.truncate(length)),
        sync,
        close: () => Promise.resolve(),
      };
    });
  }

  read(name: string, offset: number, bytesMax: number): Promise<Uint8Array> {
    return this.#later(() => {
      const file = this.#files.get(name);
      if (file === undefined) throw systemError("ENOENT", `there is no ${name}`);
      return file.bytes.slice(offset, offset + bytesMax);
    });
  }

  remove(name: string): Promise<void> {
    return this.#later(() => this.#rename(name, undefined));
  }

  syncFolder(): Promise<void> {
    return this.#later(() => {
      // Names are in the journal of the file system: where it fails they are not forgotten, as the bytes of files are.
      if (this.chance.withProbability(this.badSyncs)) throw systemError("EIO", "the folder was not synced");
      for (const { name, file } of this.#renamed.splice(0)) setOrDelete(this.#durableFiles, name, file);
    });
  }

  freeBytes(): Promise<number> {
    return this.#later(() => this.capacityBytes - this.#usedBytes);
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  get #usedBytes(): number {
    return [...this.#files.values()].reduce((sum, { bytes }) => sum + bytes.length, 0);
  }

  #write(file: SimulatedFile, bytes: Uint8Array, offset: number): void {
    const growth = Math.max(0, offset + bytes.length - file.bytes.length);
    if (growth === 0 || this.#usedBytes + growth <= this.capacityBytes) return file.write(bytes, offset);
    file.write(this.#part(bytes), offset);
    throw systemError("ENOSPC", "no space left on device");
  }

  #part(bytes: Uint8Array): Uint8Array {
    return bytes.subarray(0, this.chance.integer(0, bytes.length));
  }

  #rename(name: string, file: SimulatedFile | undefined): void {
    setOrDelete(this.#files, name, file);
    this.#renamed.push({ name, file });
  }

  /** Of the names that were not synced, some have arrived. */
  #renameSome(): void {
    for (const { name, file } of this.#renamed.splice(0)) {
      if (this.chance.withProbability(0.5)) setOrDelete(this.#durableFiles, name, file);
    }
  }

  #later<T>(act: () => T, actInPart?: () => void): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const tryIt = (): void => {
      try {
        resolve(act());
      } catch (error) {
        reject(error);
      }
    };
    if (this.#runsByItself) tryIt();
    else this.#operations.push({ act: tryIt, ...(actInPart === undefined ? {} : { actInPart }) });
    return promise;
  }
}

function setOrDelete<T>(map: Map<string, T>, name: string, value: T | undefined): void {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
}
