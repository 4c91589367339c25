import { availableParallelism, cpus } from "node:os";
import { MIB } from "../../base/mod.ts";
import { headroomIn, tightestMemory } from "../../host/sys/mod.ts";

/** Memory that is left to the agent, to commands, and to the growth of running instances. */
const SPARE_BYTES = 64 * MIB;
/** The minimum memory assumed for a new instance. */
const INSTANCE_BYTES_MIN = 24 * MIB;
/** The weight of the newest tick in the mean of the idle cores: the mean covers about half a minute. */
const TICK_WEIGHT = 1 / 15;

/** The free cores and memory of this machine. */
export class NodeHeadroom {
  #times = cpuTimes();
  #idleShare: number | undefined;
  #freeBytes = 0;

  /** Samples the free CPU and memory. Call it before each round of ticks. */
  measure(): void {
    const before = this.#times;
    const now = cpuTimes();
    this.#times = now;
    this.#freeBytes = Math.max(0, headroomIn(tightestMemory()) - SPARE_BYTES);
    if (now.all <= before.all) return;
    const share = Math.max(0, Math.min(1, (now.idle - before.idle) / (now.all - before.all)));
    this.#idleShare = this.#idleShare === undefined ? share : this.#idleShare + (share - this.#idleShare) * TICK_WEIGHT;
  }

  /**
   * Returns this node's weight and headroom for a service. The weight counts the service's own usage as free, so that
   * it does not fall with each new instance.
   */
  headroomFor(
    own: { readonly cpu: number; readonly memory: number; readonly count: number },
  ): { weight: number; room: number } {
    const cores = availableParallelism();
    const freeCores = Math.min(cores, cores * (this.#idleShare ?? 1) + own.cpu);
    const instanceBytes = Math.max(INSTANCE_BYTES_MIN, own.memory / Math.max(1, own.count));
    return {
      weight: Math.min(freeCores, (this.#freeBytes + own.memory) / (1024 * MIB)),
      room: Math.floor(this.#freeBytes / instanceBytes),
    };
  }
}

function cpuTimes(): { idle: number; all: number } {
  const times = cpus().map((cpu) => cpu.times);
  return {
    idle: times.reduce((sum, { idle }) => sum + idle, 0),
    all: times.reduce((sum, { user, nice, sys, irq, idle }) => sum + user + nice + sys + irq + idle, 0),
  };
}
