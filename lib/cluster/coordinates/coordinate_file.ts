import { readFileSync } from "node:fs";
import { errorCode, toCellError } from "../../base/mod.ts";
import { replaceFile } from "../../host/sys/mod.ts";
import { type Coordinate, flawOf } from "../../vivaldi/mod.ts";

const FORMAT = 1;

/** A node's coordinate across restarts. Without the file a node only needs some seconds longer. */
export class CoordinateFile {
  /** `node` is this node's id: the coordinate of another identity belongs to another cluster. */
  constructor(
    private readonly path: string,
    private readonly node: string,
    private readonly log: (line: string) => void,
  ) {}

  /** Undefined if there is none, or the file is damaged. Damage is logged. */
  read(): Coordinate | undefined {
    try {
      const saved = parse(readFileSync(this.path, "utf8"));
      if (saved === undefined) this.log(`warn: ${this.path} is damaged; this node finds its coordinate afresh`);
      return saved?.node === this.node ? saved.coordinate : undefined;
    } catch (error) {
      if (errorCode(error) !== "ENOENT") this.log(`warn: reading ${this.path}: ${toCellError(error).message}`);
      return undefined;
    }
  }

  /** A failure is logged. */
  write(coordinate: Coordinate): void {
    try {
      replaceFile(this.path, `${JSON.stringify({ format: FORMAT, node: this.node, coordinate }, null, 2)}\n`);
    } catch (error) {
      this.log(`warn: remembering this node's coordinate: ${toCellError(error).message}`);
    }
  }
}

/** Undefined unless the text has this format and a valid coordinate. */
function parse(text: string): { node: unknown; coordinate: Coordinate } | undefined {
  try {
    const { format, node, coordinate: { vector, heightMs, adjustmentMs, error } } = JSON.parse(text);
    const coordinate = { vector, heightMs, adjustmentMs, error };
    const isWhole = [...vector, heightMs, adjustmentMs, error].every((value) => typeof value === "number");
    const isValid = format === FORMAT && isWhole && flawOf(coordinate) === undefined;
    return isValid ? { node, coordinate } : undefined;
  } catch {
    return undefined;
  }
}
