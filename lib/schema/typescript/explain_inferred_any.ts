import type ts from "typescript";
import type { ProblemList } from "./problem_list.ts";
import { locate, type Problem } from "./problems.ts";
import type { SourceProgram } from "./program/create_program.ts";

/** The codes of the type errors that make an expression `any`: an unknown property, export or name, or a bad call. */
const MAKES_ANY: ReadonlySet<number> = new Set([2339, 2551, 2305, 2614, 2724, 2304, 2552, 2349, 2351]);
/** The maximum number of type errors outside of the methods that are shown as possible causes. */
const CAUSES_MAX = 3;

/**
 * Returns the problems of a reading, with type errors in place of the `any` that they have caused. The compiler gives
 * `book.author` the type `any` once that property is gone, and the advice to write a type would hide the mistake.
 */
export function withTypeErrors(compiler: typeof ts, source: SourceProgram, problems: ProblemList): Problem[] {
  const errors = [...source.ownFiles].flatMap((file) =>
    source.program.getSemanticDiagnostics(file).filter(({ code }) => MAKES_ANY.has(code))
      .map(({ start = 0, length = 1, messageText }) => {
        const message = compiler.flattenDiagnosticMessageText(messageText, " ");
        const place = locate(file.text, start, length);
        const problem: Problem = { file: file.fileName, ...place, path: "", message, hint: "", isTypeError: true };
        return { start, problem };
      })
  );
  const explained = problems.sorted().flatMap((problem) => {
    const range = problems.inferredAny.get(problem);
    if (range === undefined) return [problem];
    const inside = errors.filter(({ start, problem: { file } }) =>
      file === problem.file && start >= range.start && start < range.end
    );
    if (inside.length > 0) return inside.map((error) => error.problem);
    // The method may return the result of a function with an error, or be `any` for a reason of its own.
    return [...errors.slice(0, CAUSES_MAX).map((error) => error.problem), problem];
  });
  return [...new Set(explained)];
}
