import { MIB, repeatAligned, SECOND } from "../../base/mod.ts";
import { type CpuSample, RestPolicy } from "./rest_policy.ts";

/** At rest, a function has to run this many times more often than usual before the runtime compiles it. */
const RESTING_JIT_SCALE = 200;
/**
 * A process with more objects does not rest. Most of its memory is data, and dropping code includes a full garbage
 * collection, whose pause grows with the objects: from about 20 ms to 0.2 s at this size.
 */
const OBJECT_BYTES_MAX = 48 * MIB;

/** Lets this process rest whenever it is idle and `mayRest` agrees, until it exits. */
export function restWhenIdle(mayRest: () => boolean = () => true): void {
  const policy = new RestPolicy(sampleCpu());
  repeatAligned(SECOND, new AbortController().signal, () => {
    const step = policy.next(sampleCpu());
    if (step === undefined) return;
    const rests = step === "rest" && mayRest() && objectBytes() < OBJECT_BYTES_MAX;
    Bun.unsafe.setJITPolicy(rests ? RESTING_JIT_SCALE : 1);
    // This function is deprecated, but `Bun.gc` keeps all code that still runs now and then.
    if (rests) Bun.shrink();
  });
}

/** Leaves out free space, which a rest returns, and buffers, such as the shared memory of each connection. */
function objectBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed - external;
}

function sampleCpu(): CpuSample {
  const { user, system } = process.cpuUsage();
  return { atMs: performance.now(), cpuMs: (user + system) / 1000 };
}
