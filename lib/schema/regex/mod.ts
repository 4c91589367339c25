/**
 * Regular expressions that cannot hang a process.
 *
 * A type's `@pattern` is tested against strings that callers choose, and the pattern in a foreign schema is untrusted
 * too. The runtime's engine backtracks: `^(a+)+$` takes twice as long for every further character.
 *
 * **The algorithm.** Each pattern is parsed (`parse_pattern.ts`), and its cost is estimated (`match_cost.ts`): each
 * alternative multiplies the paths that the engine may try, and each repetition multiplies them by its possible count.
 * The engine is used for strings that are short enough to keep that product small. For longer strings, an automaton
 * reads every character once (`automaton.ts`; Thompson 1968). The automaton cannot handle lookaround and
 * backreferences. A pattern with them is refused if it could take exponential time; otherwise the length of its input
 * is limited.
 *
 * Turned down: a length limit alone, since 40 characters can hang a process; refusing nested repetition, which host
 * names and e-mail addresses need; and the automaton for everything, which is several times slower.
 */
export { compilePattern, type Pattern } from "./pattern.ts";
export { samplePattern } from "./sample_string.ts";
