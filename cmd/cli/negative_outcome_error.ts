/** What came of a command that did as it should, such as a key that is not there. The exit code is documented for it. */
export class OutcomeError extends Error {
  override readonly name = "OutcomeError";

  constructor(message: string, readonly exitCode: number) {
    super(message);
  }
}
