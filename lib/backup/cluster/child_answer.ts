/** The answer of a child process that uploads or restores: one JSON value on its stdout. */
import { CellError, type Code, isDiskFull, orElse, toCellError } from "../../base/mod.ts";

type Answer<T> = { readonly result: T } | { readonly code: Code; readonly message: string };

/** The child's side: prints the result of `work`, or its error. */
export async function printAnswer(work: () => Promise<unknown>): Promise<void> {
  const answer: Answer<unknown> = await work().then((result) => ({ result }), (error: unknown) => {
    const { code, message } = toCellError(error, isDiskFull(error) ? "RESOURCE_EXHAUSTED" : "INTERNAL");
    return { code, message };
  });
  await Bun.write(Bun.stdout, JSON.stringify(answer));
}

/** The parent's side: returns the result in the stdout of `what`, or throws its error. */
export function resultIn<T>(stdout: string, what: string): T {
  const answer = orElse((): Answer<T> => JSON.parse(stdout), undefined);
  if (answer === undefined) throw new CellError("ABORTED", `${what} has ended without an answer`);
  if ("code" in answer) throw new CellError(answer.code, answer.message);
  return answer.result;
}
