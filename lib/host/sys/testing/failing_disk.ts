import { spyOn } from "bun:test";
import * as fileSystem from "node:fs";

/** A disk may take less than it is given. */
const SHORT_WRITE_BYTES = 100;
const CHANGING = ["openSync", "fchmodSync", "fsyncSync", "linkSync", "renameSync", "rmSync", "writeSync"] as const;
type Change = (typeof CHANGING)[number];
type Call = (...values: unknown[]) => unknown;

/** The disk of this process until it is disposed of. */
export interface FailingDisk extends Disposable {
  /** The calls that changed something, in order. */
  readonly done: readonly Change[];
}

/** Does `callsLeft` of the calls that change something; then all of them fail, as after a loss of power. */
export function diskWithPowerFor(callsLeft: number): FailingDisk {
  return failingDisk((done) => {
    if (done.length >= callsLeft) throw new Error("the power is gone");
  });
}

/** Has no room for another byte. */
export function fullDisk(): FailingDisk {
  return failingDisk((_done, name) => {
    if (name === "writeSync") throw Object.assign(new Error("ENOSPC: no space left on device"), { code: "ENOSPC" });
  });
}

function failingDisk(before: (done: readonly Change[], name: Change) => void): FailingDisk {
  const done: Change[] = [];
  const { writeSync } = fileSystem;
  const writeSome = (fd: number, bytes: Uint8Array, offset: number) =>
    writeSync(fd, bytes, offset, Math.min(SHORT_WRITE_BYTES, bytes.length - offset));
  const spies = CHANGING.map((name) => {
    const call = (name === "writeSync" ? writeSome : fileSystem[name]) as Call;
    const counted: Call = (...values) => {
      before(done, name);
      done.push(name);
      return call(...values);
    };
    return spyOn(fileSystem, name).mockImplementation(counted as never);
  });
  return {
    done,
    [Symbol.dispose]() {
      for (const spy of spies) spy.mockRestore();
    },
  };
}
