import { CheckpointLoader, encodeCommand, KeyValueStore } from "../../../lib/store/kv/mod.ts";
import { type Case, compare, interleave } from "../../harness/mod.ts";

const KEYS = 100_000;
const KEYS_LOADED = 1_000_000;
const PUTS_PER_SECOND_MIN = 200_000;
const LOAD_MS_MAX = 2_500;
const MAP = "a Map of the same keys and values";

const encoder = new TextEncoder();

/** The state machine of consensus alone, in one process: no log, no disk, no network. */
export const machine: Case = {
  name: "consensus-machine",
  summary: "puts that the key-value store applies, and a checkpoint of a million keys that it loads, beside a Map",
  needsBinary: false,
  async measure({ progress }) {
    const commands = Array.from({ length: KEYS }, (_, index) => putCommand(keyOf((index * 7_919) % KEYS)));
    const kv = new KeyValueStore();
    const puts = await interleave(
      { warmUps: 2, rounds: 9 },
      () => perSecond(KEYS, () => commands.forEach((command) => kv.apply(kv.index + 1, command))),
      () => perSecond(KEYS, () => fillMap(KEYS)),
    );
    progress(`filling a store with ${KEYS_LOADED} keys`);
    const pieces = checkpointOf(KEYS_LOADED);
    const loads = await interleave(
      { warmUps: 1, rounds: 7 },
      () => millisecondsOf(() => load(pieces)),
      () => millisecondsOf(() => fillMap(KEYS_LOADED)),
    );
    return [
      compare(puts, {
        metric: `puts of ${KEYS} keys`,
        unit: "puts/s",
        reference: MAP,
        target: { valueMin: PUTS_PER_SECOND_MIN },
      }),
      compare(loads, {
        metric: `load a checkpoint of ${KEYS_LOADED} keys`,
        unit: "ms",
        reference: MAP,
        target: { valueMax: LOAD_MS_MAX },
      }),
    ];
  },
};

function keyOf(index: number): string {
  return `app/users/${index}/name`;
}

function putCommand(key: string): Uint8Array {
  const put = { kind: "put", key, value: encoder.encode(`the value of ${key}`), isText: true, lease: 0 } as const;
  const action = { kind: "transaction", conditions: [], success: [put], failure: [] } as const;
  return encodeCommand({ caller: "bench", action });
}

function fillMap(count: number): void {
  const map = new Map<string, Uint8Array>();
  for (let index = 0; index < count; index++) map.set(keyOf(index), encoder.encode(`the value of ${keyOf(index)}`));
}

function checkpointOf(count: number): Uint8Array[] {
  const store = new KeyValueStore();
  for (let index = 0; index < count; index++) store.apply(index + 1, putCommand(keyOf(index)));
  return [...store.checkpoint()];
}

function load(pieces: readonly Uint8Array[]): void {
  const loader = new CheckpointLoader();
  for (const piece of pieces) loader.add(piece);
  loader.finish();
}

function millisecondsOf(act: () => void): number {
  const startedAt = performance.now();
  act();
  return performance.now() - startedAt;
}

function perSecond(count: number, act: () => void): number {
  return (count / millisecondsOf(act)) * 1_000;
}
