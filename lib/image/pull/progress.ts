import { MS, sum } from "../../base/mod.ts";
import type { Layer } from "../format/mod.ts";
import { missingBytes } from "./needed_room.ts";

const REPORT_INTERVAL_MS = 250 * MS;

/** The state of a pull. Both phases count the bytes of the layers as they are stored. */
export interface PullProgress {
  readonly phase: "download" | "unpack";
  readonly doneBytes: number;
  readonly totalBytes: number;
}

/** Adds up the progress of layers, and reports it a few times a second. The phase is "download" until all have arrived. */
export class ProgressMeter {
  readonly #done: Record<PullProgress["phase"], Map<Layer, number>>;
  readonly #totalBytes: number;
  #reportedAtMs = -Infinity;

  constructor(layers: readonly Layer[], private readonly report: (progress: PullProgress) => void) {
    this.#totalBytes = sum(layers.map(({ size }) => size));
    this.#done = {
      download: new Map(layers.map((layer) => [layer, layer.size - missingBytes([layer])])),
      unpack: new Map(),
    };
  }

  /** Notes that `bytes` of a layer have passed a phase. */
  note(passed: PullProgress["phase"], layer: Layer, bytes: number): void {
    const isLayerDone = bytes === layer.size && this.#done[passed].get(layer) !== bytes;
    this.#done[passed].set(layer, bytes);
    if (!isLayerDone && performance.now() - this.#reportedAtMs < REPORT_INTERVAL_MS) return;
    this.#reportedAtMs = performance.now();
    const phase = this.#doneBytes("download") < this.#totalBytes ? "download" : passed;
    this.report({ phase, doneBytes: this.#doneBytes(phase), totalBytes: this.#totalBytes });
  }

  #doneBytes(phase: PullProgress["phase"]): number {
    return sum([...this.#done[phase].values()]);
  }
}
