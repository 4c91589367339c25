import { expect } from "bun:test";
import { CellError } from "../../../base/mod.ts";
import { Random } from "../../../base/sim/mod.ts";
import { decodeCommand } from "../codec/command_codec.ts";
import { encodeCommand, KeyValueStore } from "../mod.ts";
import { checkpointBytes, loadStore } from "./checkpoint_bytes.ts";
import { compareTexts, ReferenceModel } from "./reference_model.ts";
import { RandomCommands } from "./random_commands.ts";

const COMMANDS = 300;

/** A store, one that is made anew from checkpoints now and then, and a model. */
export class ModelComparison {
  readonly #chance: Random;
  readonly #model = new ReferenceModel();
  readonly #store = new KeyValueStore();
  #other = new KeyValueStore();
  readonly #commands: RandomCommands;
  /** Of the changes that are kept. */
  #oldest = 1;

  constructor(seed: number) {
    this.#chance = new Random(seed);
    this.#commands = new RandomCommands(this.#chance, () => this.#model.leases);
  }

  run(): void {
    const historyChangesMax = this.#chance.pick([0, 1, 20, 100_000]);
    this.#apply(1, encodeCommand({ caller: "", action: { kind: "configure", settings: { historyChangesMax } } }));
    for (let index = 2; index < COMMANDS; index++) {
      const command = this.#commands.next();
      const bytes = encodeCommand(command);
      expect(encodeCommand(decodeCommand(bytes))).toEqual(bytes);
      const expected = this.#model.apply(index, command);
      const answer = this.#apply(index, bytes);
      if (expected === undefined) expect(answer.kind).toBe("refused");
      else expect(answer).toEqual(expected);
      if (answer.kind === "session" && command.request === undefined) this.#commands.onSession(answer.session);
      this.#forget(historyChangesMax);
      if (this.#chance.withProbability(0.05)) {
        this.#other = loadStore(checkpointBytes(this.#other), this.#chance.integer(1, 500));
      }
      if (this.#chance.withProbability(0.2)) this.#compareRange();
      if (this.#chance.withProbability(0.2)) this.#compareChanges();
    }
    expect(checkpointBytes(this.#other)).toEqual(checkpointBytes(this.#store));
  }

  #apply(index: number, bytes: Uint8Array): ReturnType<KeyValueStore["apply"]> {
    const answer = this.#store.apply(index, bytes);
    expect(this.#other.apply(index, bytes)).toEqual(answer);
    return answer;
  }

  /** As the history does it: whole revisions, and never the last. */
  #forget(changesMax: number): void {
    const { revision } = this.#model;
    let oldest = revision;
    let count = revision === 0 ? 0 : this.#model.changesOf(revision).length;
    while (oldest > 1 && (count += this.#model.changesOf(oldest - 1).length) <= changesMax) oldest--;
    this.#oldest = Math.max(this.#oldest, oldest);
  }

  #compareRange(): void {
    const revision = this.#chance.integer(Math.max(0, this.#model.revision - 30), this.#model.revision);
    const selection = this.#commands.selection();
    const options = this.#commands.options();
    const { kind: _, ...page } = this.#model.range(revision, selection, options);
    for (const store of [this.#store, this.#other]) {
      const read = () => store.range("client", selection, { ...options, revision });
      if (revision < this.#oldest - 1) expect(read).toThrow(CellError);
      else expect(read()).toEqual({ ...page, revision });
    }
  }

  #compareChanges(): void {
    const from = this.#chance.integer(1, this.#model.revision + 1);
    for (const store of [this.#store, this.#other]) {
      const read = () => store.changes("client", { prefix: "" }, from);
      if (from < this.#oldest) {
        expect(read).toThrow(CellError);
        continue;
      }
      const { changes, next } = read();
      expect(next).toBe(this.#model.revision + 1);
      const sorted = changes.toSorted((a, b) => a.revision - b.revision || compareTexts(a.key, b.key));
      const expected = [];
      for (let revision = from; revision < next; revision++) {
        expected.push(...this.#model.changesOf(revision).map((change) => ({ revision, ...change })));
      }
      expect(sorted).toEqual(expected);
    }
  }
}
