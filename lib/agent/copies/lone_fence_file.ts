import { join } from "node:path";
import { logFailure } from "../../base/mod.ts";
import { home, readJson, writeJson } from "../../host/home/mod.ts";
import type { LoneFences } from "../ownership/mod.ts";

const FORMAT = 1;

/** Stores `LoneFences` in the home. Without the file, each service waits for the store once. */
export class LoneFenceFile implements LoneFences {
  readonly all: Map<string, number>;
  readonly #path = join(home(), "exactly-one.json");

  constructor(private readonly log: (line: string) => void) {
    const onDamage = ({ message }: Error): void => log(`warn: reading ${this.#path}: ${message}`);
    this.all = new Map(readJson(this.#path, fencesIn, { onDamage }));
  }

  set(service: string, fence: number | undefined): void {
    if (this.all.get(service) === fence) return;
    this.all.delete(service);
    logFailure(this.log, `warn: ${service}: storing its fence`, () => {
      writeJson(this.#path, { format: FORMAT, fences: { ...Object.fromEntries(this.all), [service]: fence } });
      if (fence !== undefined) this.all.set(service, fence);
    });
  }
}

function fencesIn({ format, fences }: { format: unknown; fences: Record<string, number> }): [string, number][] {
  return format === FORMAT
    ? Object.entries(fences).filter(([, fence]) => Number.isSafeInteger(fence) && fence > 0)
    : [];
}
