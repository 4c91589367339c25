/** An expected negative result of a command, such as a missing key. It has a documented exit code. */
export class OutcomeError extends Error {
  override readonly name = "OutcomeError";

  constructor(message: string, readonly exitCode: number) {
    super(message);
  }
}
