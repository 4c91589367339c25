/** The command line itself is wrong: exit code 2, and a pointer to the command's help. */
export class UsageError extends Error {
  override readonly name = "UsageError";

  /** `action` is the subcommand that the error concerns, such as `put` of `cell kv`. */
  constructor(message: string, readonly action?: string) {
    super(message);
  }
}
