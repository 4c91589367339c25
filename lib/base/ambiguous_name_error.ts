import { CellError } from "./errors.ts";

/** A name fits several things, and the user has to say which: INVALID_ARGUMENT. A command exits as for wrong usage. */
export class AmbiguousName extends CellError {
  constructor(message: string) {
    super("INVALID_ARGUMENT", message);
  }
}
