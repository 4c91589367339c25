/** An error in the command line itself. It causes exit code 2, and a hint to read the command's help. */
export class UsageError extends Error {
  override readonly name = "UsageError";

  /** `action` is the subcommand that the error concerns, such as `put` of `cell kv`. */
  constructor(message: string, readonly action?: string) {
    super(message);
  }
}
