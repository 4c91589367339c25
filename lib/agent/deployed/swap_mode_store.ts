import { readServiceTable, TABLE_FORMAT } from "./per_service_json_file.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import type { SwapMode } from "../core/mod.ts";

/**
 * `swaps.json` of the home: how the releases of a service replace each other, where that was said or found out. All others
 * are "auto". A file that cannot be read is told of and begun anew: what it said is found out again.
 */
export class SwapModeStore {
  readonly #modes: Map<string, SwapMode>;

  constructor(private readonly path: string, log: (line: string) => void) {
    this.#modes = readServiceTable<SwapMode>(
      path,
      log,
      (all) => all.filter(([, mode]) => mode === "beside" || mode === "after"),
    );
  }

  of(service: string): SwapMode {
    return this.#modes.get(service) ?? "auto";
  }

  /** Durably. Throws RESOURCE_EXHAUSTED or FAILED_PRECONDITION, and then nothing has changed. */
  set(service: string, mode: SwapMode): void {
    if (mode === this.of(service)) return;
    const modes = new Map(this.#modes);
    if (mode === "auto") modes.delete(service);
    else modes.set(service, mode);
    const services = Object.fromEntries([...modes].sort(([a], [b]) => (a < b ? -1 : 1)));
    replaceFile(this.path, `${JSON.stringify({ format: TABLE_FORMAT, services }, null, 2)}\n`);
    if (mode === "auto") this.#modes.delete(service);
    else this.#modes.set(service, mode);
  }
}
