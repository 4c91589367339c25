import { MIB, repeatAligned, SECOND } from "../../base/mod.ts";
import { privateMemoryBytes } from "../sys/mod.ts";
import { type CpuSample, RestPolicy } from "./rest_policy.ts";

/** At rest, a function has to run this many times more often than usual before the runtime compiles it. */
const RESTING_JIT_SCALE = 200;
/**
 * A larger process does not rest. Most of its memory is data, and dropping code includes a full garbage collection,
 * whose pause grows with the heap: from about 20 ms to 0.3 s at 400 MB.
 */
const RESTING_BYTES_MAX = 128 * MIB;

/** Lets this process rest whenever it is idle and `mayRest` agrees, until it exits. */
export function restWhenIdle(mayRest: () => boolean = () => true): void {
  const policy = new RestPolicy(sampleCpu());
  repeatAligned(SECOND, new AbortController().signal, () => {
    const step = policy.next(sampleCpu());
    if (step === undefined) return;
    const rests = step === "rest" && mayRest() && privateMemoryBytes() < RESTING_BYTES_MAX;
    Bun.unsafe.setJITPolicy(rests ? RESTING_JIT_SCALE : 1);
    // This function is deprecated, but `Bun.gc` keeps all code that still runs now and then.
    if (rests) Bun.shrink();
  });
}

function sampleCpu(): CpuSample {
  const { user, system } = process.cpuUsage();
  return { atMs: performance.now(), cpuMs: (user + system) / 1000 };
}
