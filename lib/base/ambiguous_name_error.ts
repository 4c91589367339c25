import { CellError } from "./errors.ts";

/**
 * The INVALID_ARGUMENT error for a name with several matches. A command that fails with it exits with the code for
 * wrong usage.
 */
export class AmbiguousName extends CellError {
  constructor(message: string) {
    super("INVALID_ARGUMENT", message);
  }
}
