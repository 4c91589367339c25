import { logFailure } from "../../base/mod.ts";
import { readJson, writeJson } from "../../host/home/mod.ts";
import { type Coordinate, flawOf } from "../../vivaldi/mod.ts";

const FORMAT = 1;

/** Persists this node's network coordinate across restarts. Without the file, the node relearns it in a few seconds. */
export class CoordinateFile {
  /** `node` is this node's id. A coordinate saved under a different id belongs to another cluster. */
  constructor(
    private readonly path: string,
    private readonly node: string,
    private readonly log: (line: string) => void,
  ) {}

  /** Returns the saved coordinate, or undefined if there is none or the file is damaged. Logs damage. */
  read(): Coordinate | undefined {
    const saved = readJson(this.path, checked, {
      onDamage: ({ message }, isUnreadable) =>
        this.log(
          isUnreadable
            ? `warn: reading ${this.path}: ${message}`
            : `warn: ${this.path} is damaged; this node finds its coordinate afresh`,
        ),
    });
    return saved?.node === this.node ? saved.coordinate : undefined;
  }

  /** Saves the coordinate. Logs a failure instead of throwing. */
  write(coordinate: Coordinate): void {
    const saved = { format: FORMAT, node: this.node, coordinate };
    logFailure(
      this.log,
      "warn: remembering this node's coordinate",
      () => writeJson(this.path, saved, { isIndented: true }),
    );
  }
}

/** Throws unless the file has this format and a valid coordinate. */
function checked(saved: { format: unknown; node: unknown; coordinate: Coordinate }): typeof saved {
  const { vector, heightMs, adjustmentMs, error } = saved.coordinate;
  const coordinate = { vector, heightMs, adjustmentMs, error };
  const isWhole = [...vector, heightMs, adjustmentMs, error].every((value) => typeof value === "number");
  if (saved.format !== FORMAT || !isWhole || flawOf(coordinate) !== undefined) throw new Error("expected a coordinate");
  return { ...saved, coordinate };
}
