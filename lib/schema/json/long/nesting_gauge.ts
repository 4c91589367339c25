import { type CellError, notStartedError } from "../../../base/mod.ts";

/** Deeper JSON than this is refused; no codec takes it either. */
export const DEPTH_MAX = 500;

/** The characters that give JSON its structure. */
export const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] = [
  34,
  92,
  44,
  91,
  93,
  123,
  125,
] as const;

/** The error for JSON beyond `DEPTH_MAX`. */
export function tooDeep(what: string): CellError {
  return notStartedError("INVALID_ARGUMENT", `${what}: values are nested deeper than ${DEPTH_MAX}`);
}

/** Follows the depth of JSON in UTF-8 while its bytes arrive. */
export class NestingGauge {
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** `what` names the input at the start of error messages, such as "the body". */
  constructor(private readonly what: string) {}

  /** Takes the next bytes. Throws INVALID_ARGUMENT as soon as they are nested too deeply. */
  add(bytes: Uint8Array): void {
    for (let at = 0; at < bytes.length; at++) {
      const byte = bytes[at];
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) this.#depth--;
      else if ((byte === OPEN_LIST || byte === OPEN_OBJECT) && ++this.#depth > DEPTH_MAX) throw tooDeep(this.what);
    }
  }
}
