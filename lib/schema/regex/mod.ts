/**
 * Regular expressions that nobody can hang a process with.
 *
 * A type's `@pattern` is tested against strings that callers choose, and the pattern of a schema from outside is
 * somebody else's too. The runtime's engine backtracks: `^(a+)+$` takes twice as long for every further character.
 *
 * **The algorithm.** Each pattern is read (`parse_pattern.ts`), and its choices are counted (`match_cost.ts`): each alternative
 * multiplies the ways that the engine may have to try, and each repetition does so by how often it may repeat. While a
 * string is short enough for that product to be small, the engine is used. Beyond that, an automaton looks at every
 * character once (`automaton.ts`; Thompson 1968). Lookaround and backreferences have no automaton. A pattern with them
 * is refused if it could be exponential; otherwise it limits how long a string may be.
 *
 * `docs/internals/decisions/0010-patterns-are-bounded.md` has the alternatives.
 */
export { compilePattern, type Pattern } from "./pattern.ts";
export { samplePattern } from "./sample_string.ts";
