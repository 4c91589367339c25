import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { KeyedMutex, logFailure, MIB } from "../../base/mod.ts";
import { Envelope, SealKey } from "../../fleet/artifacts/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { readKeyFile } from "../../net/identity/mod.ts";
import { mergeStates, NO_STATE, type SharedState } from "./core/mod.ts";

const FILE_BYTES_MAX = 1 * MIB;

/**
 * Stores the notification state, encrypted for this node. The file at `path` exists only while a webhook URL is set,
 * which tells a starting agent to load this module. Otherwise a second file keeps the ids of removed URLs, for nodes
 * that were down during the removal.
 */
export class StateFile {
  readonly #key: SealKey;
  readonly #paths: readonly string[];
  readonly #writes = new KeyedMutex();
  #stored = "";

  constructor(path: string) {
    this.#key = SealKey.load(dirname(path));
    this.#paths = [path, `${path}.removed`];
  }

  /** Reads the state. A damaged file is logged and ignored, since the other nodes send the state again. */
  read(log: (line: string) => void): SharedState {
    let state = NO_STATE;
    for (const path of this.#paths) {
      logFailure(log, `warn: notify: ${path} is ignored`, () => {
        const bytes = readKeyFile(path, FILE_BYTES_MAX);
        if (bytes === undefined) return;
        const text = Envelope.decode(bytes).open(this.#key);
        if (text === undefined) throw new Error("it is damaged, or was sealed for another seal.key");
        state = mergeStates(state, JSON.parse(text) as SharedState);
      });
    }
    this.#stored = JSON.stringify(state);
    return state;
  }

  /** Writes only a changed state, in the order of the calls. Throws as `replaceFile`. */
  write(state: SharedState): Promise<void> {
    return this.#writes.run("", () => this.#replace(state));
  }

  async #replace(state: SharedState): Promise<void> {
    const text = JSON.stringify(state);
    if (text === this.#stored) return;
    const envelope = await Envelope.seal("nucleus", text, [{ id: "", name: "", sealKey: this.#key.publicKey }]);
    const [path, other] = state.destinations.length > 0 ? this.#paths : this.#paths.toReversed();
    replaceFile(path!, envelope.encode());
    rmSync(other!, { force: true });
    this.#stored = text;
  }
}
