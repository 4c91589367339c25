/**
 * The only file that reads the sentences of Cell's errors. The releases up to cfcee229 send no reason, and their workers
 * drop the reason of an error that they pass on. A new error needs no row here: give it a reason.
 */
import type { Reason } from "./error_reason.ts";
import type { CellError, Code } from "./errors.ts";

interface Sentence {
  readonly kind: Reason["kind"];
  readonly codes: readonly Code[];
  /** Matches the first words, which name no node and give no advice. Its group is the service. */
  readonly words: RegExp;
  /** Whether the error always has `data`: `{ started: false }`, or `{}` once a handler has passed it on. */
  readonly hasData?: true;
}

const LOSSES: readonly Code[] = [
  "UNAVAILABLE",
  "UNAUTHENTICATED",
  "PERMISSION_DENIED",
  "RESOURCE_EXHAUSTED",
  "INTERNAL",
];

const SENTENCES: readonly Sentence[] = [
  { kind: "no-method", codes: ["NOT_FOUND"], words: /(nucleus) has no method/ },
  { kind: "no-method", codes: ["NOT_FOUND"], words: /([\w-]{1,64}) has no method [\w$]+\./, hasData: true },
  { kind: "no-majority", codes: ["UNAVAILABLE"], words: /no majority(?=: \d+ of \d+ members)/ },
  { kind: "late", codes: ["DEADLINE_EXCEEDED"], words: /([\w-]{1,64})\.[\w$]+ did not answer within \d+ ms/ },
  { kind: "unserved", codes: LOSSES, words: /the connection to ([\w-]+) (?:was lost|is closing)(?=: |$)/ },
  { kind: "unserved", codes: LOSSES, words: /([\w-]{1,64}) ended the connection(?=: |$)/ },
];

/** The reason of an error that states none; undefined if it is not one of Cell's. */
export function olderReason({ code, message, data }: CellError): Reason | undefined {
  for (const { kind, codes, words, hasData } of SENTENCES) {
    const found = codes.includes(code) && (!hasData || data !== undefined) ? words.exec(message) : null;
    if (found !== null) return found[1] === undefined ? { kind } : { kind, service: found[1] };
  }
  return undefined;
}
