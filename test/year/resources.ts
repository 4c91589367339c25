/** Watches the memory and the descriptors of every process on the stage, and the disk of every machine. */
import { readdirSync, readFileSync, readlinkSync, statfsSync } from "node:fs";
import { holdsWithin, MIB, MINUTE, SECOND } from "../../lib/base/mod.ts";
import type { YearStage } from "./year_stage.ts";

const SAMPLE_EVERY_MS = 5 * SECOND;
/** A process compiles its code and opens its connections in this time. */
const WARM_UP_MS = MINUTE;
/** The lowest value of so many samples is a level. Garbage and short connections do not raise it. */
const LEVEL_SAMPLES = 6;

/** How long a process has to live before its levels can be compared. */
const OBSERVATION_MS = WARM_UP_MS + 3 * LEVEL_SAMPLES * SAMPLE_EVERY_MS;

/**
 * The level at the end may exceed that after the warm-up by this factor, plus this amount. `max` catches what the
 * earlier events have left behind.
 */
const MARGINS = {
  "MiB of memory": { factor: 1.1, plus: 16, max: 256 },
  "descriptors": { factor: 1, plus: 16, max: 200 },
  "MiB on disk": { factor: 1, plus: 32, max: 1536 },
} as const;

/** How one figure of a process or a disk has developed. */
export interface Level {
  readonly text: string;
  readonly isLevel: boolean;
}

interface Series {
  readonly name: string;
  readonly unit: keyof typeof MARGINS;
  readonly values: number[];
}

/** Observes the stage. It starts again when data returns to its former owner, which raises the levels of that node. */
export async function levelsAtRest(stage: YearStage): Promise<Level[]> {
  const returns = (): number =>
    stage.running.flatMap((server) => server.logLines()).filter((line) => line.includes("its data returns from"))
      .length;
  for (;;) {
    using watch = new ResourceWatch(stage);
    const before = returns();
    // No condition shows that nothing grows.
    if (!await holdsWithin(OBSERVATION_MS, () => returns() > before, { intervalMs: SAMPLE_EVERY_MS })) {
      return watch.levels();
    }
  }
}

/** Takes samples from its construction until it is disposed of. */
class ResourceWatch implements Disposable {
  readonly #series = new Map<string, Series>();
  readonly #timer = setInterval(() => this.#sample(), SAMPLE_EVERY_MS);

  constructor(private readonly stage: YearStage) {}

  /** The first and the last level of each process and disk that was observed for long enough. */
  levels(): Level[] {
    const observed = [...this.#series.values()].filter(({ values }) =>
      values.length * SAMPLE_EVERY_MS >= OBSERVATION_MS - SAMPLE_EVERY_MS
    );
    return observed.map(({ name, unit, values }) => {
      const first = Math.min(...values.slice(WARM_UP_MS / SAMPLE_EVERY_MS).slice(0, LEVEL_SAMPLES));
      const last = Math.min(...values.slice(-LEVEL_SAMPLES));
      const { factor, plus, max } = MARGINS[unit];
      // Cell cannot affect how a foreign program's heap grows.
      const mayGrow = unit === "MiB of memory" && !/, cell\b/.test(name);
      return {
        text: `${name}: from ${first} to ${last} ${unit}`,
        isLevel: last <= max && (mayGrow || last <= first * factor + plus),
      };
    });
  }

  [Symbol.dispose](): void {
    clearInterval(this.#timer);
  }

  #sample(): void {
    const machines = new Map(this.stage.running.map((server) => [server.pidNamespace, server]));
    for (const { hostname, varLib } of machines.values()) {
      const { blocks, bfree, bsize } = statfsSync(varLib);
      this.#add(hostname, "MiB on disk", (blocks - bfree) * bsize / MIB);
    }
    for (const pid of readdirSync("/proc").filter((name) => /^\d+$/.test(name))) {
      try {
        const machine = machines.get(readlinkSync(`/proc/${pid}/ns/pid`));
        if (machine === undefined) continue;
        const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replace(/[^\0]*\//g, "").split("\0", 3).join(" ");
        const name = `${machine.hostname}, pid ${pid}, ${command.trim()}`;
        const [, kibibytes] = /^RssAnon:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/status`, "utf8"))!;
        this.#add(name, "MiB of memory", Number(kibibytes) / 1024);
        this.#add(name, "descriptors", readdirSync(`/proc/${pid}/fd`).length);
      } catch {
        // The process has ended meanwhile.
      }
    }
  }

  #add(name: string, unit: Series["unit"], value: number): void {
    this.#series.getOrInsert(`${name} ${unit}`, { name, unit, values: [] }).values.push(Math.round(value));
  }
}
