/**
 * The only file that reads the sentences of Cell's errors. The releases up to cfcee229 send no reason, and their workers
 * drop the reason of an error that they pass on. A new error needs no row here: give it a reason.
 */
import type { Reason } from "./reason_kinds.ts";
import type { CellError, Code } from "./errors.ts";

interface Sentence {
  readonly kind: Reason["kind"];
  readonly codes: readonly Code[];
  /** Matches words before the first node, address or advice. Its group is the service. */
  readonly words: RegExp;
  /**
   * Whether the error always has `data`: `{ started: false }`, or `{}` once a handler has passed it on. An application's
   * own error with such words has none, or other fields.
   */
  readonly hasData?: true;
}

/** The fields that Cell puts into the `data` of these errors, besides `reason`. */
const OWN_FIELDS: ReadonlySet<string> = new Set(["started", "tried", "errno", "limit", "stuckMs"]);
const OWN_REASONS: readonly unknown[] = ["silent nodes", "broken file", "gene"];
/** Matches the log lines that an agent adds to the failure of an instance. */
const LOG_LINES = /\nThe last lines of ([a-z][a-z0-9-]*)@\d+:\n/;
/** Matches the list of the instances that a call has tried, which names their nodes. */
const TRIED_LINES = /\n {2}tried [^\n]{1,200}?: [A-Z_]+: .*/s;

const LOST: readonly Code[] = ["UNAVAILABLE", "UNAUTHENTICATED", "PERMISSION_DENIED", "RESOURCE_EXHAUSTED", "INTERNAL"];
const ABSENT: readonly Code[] = [...LOST, "NOT_FOUND", "FAILED_PRECONDITION", "DEADLINE_EXCEEDED"];

const SENTENCES: readonly Sentence[] = [
  { kind: "no-method", codes: ["NOT_FOUND"], words: /(nucleus) has no method/ },
  { kind: "no-method", codes: ["NOT_FOUND"], words: /\b([\w-]{1,64}) has no method [\w$]+\./, hasData: true },
  { kind: "no-majority", codes: ["UNAVAILABLE"], words: /no majority(?=: \d+ of \d+ members)/ },
  { kind: "late", codes: ["DEADLINE_EXCEEDED"], words: /^([\w-]+)\.[\w$]+ did not answer within \d+ ms/ },
  ...[
    /the connection to ([\w-]+) (?:was lost|is closing)(?=: )/,
    /\b([\w-]{1,64}) ended the connection(?=: )/,
    /the latest writes of ([\w-]+) may not have been copied/,
    /publishing \S+(?=: the node agent, which stores events)/,
    /there is no store yet(?=: cell deploy)/,
  ].map((words): Sentence => ({ kind: "unserved", codes: LOST, words })),
  ...[
    /\b([\w-]{1,64}) is stopped(?=(?: on node \S+)?: cell restart )/,
    /\b([\w-]{1,64}) is kept as exactly-one, and no instance runs/,
  ].map((words): Sentence => ({ kind: "unserved", codes: ["FAILED_PRECONDITION"], words })),
  ...[
    /no service named ([\w-]+) is (?:running|deployed) here\./,
    /the (nucleus) is (?:not running here|going down)/,
    /calling ([\w-]+)\.[\w$]+: no (?:answer|instance) within [\d.]+ ?[a-z]+/,
    /\b([\w-]{1,64}) is deployed(?= on .{1,400}, which (?:is|are) )/,
    /\b([\w-]{1,64}) (?:does not run|is not reachable from here)(?=: it waits )/,
    /\b([\w-]{1,64})(?=@\d+ (?:does not accept connections|does not run|is crash-looping): )/,
    /(?:connecting to|reaching)(?= (?:node |[\w-]+@\d))/,
  ].map((words): Sentence => ({ kind: "unserved", codes: ABSENT, words, hasData: true })),
];

/** The first words of further errors that have `data`. They are too common to be searched for in other errors. */
const ATTEMPT =
  /^(?:(?:connecting to|reaching|looking for) |[\w-]+ (?:is starting on |did not start within |was removed$))/;

/** The reason of an error that states none; undefined if it is not one of Cell's. */
export function olderReason({ code, message, data }: CellError): Reason | undefined {
  const fields: { service?: unknown; lines?: unknown; reason?: unknown } = Object(data);
  const { service, lines, reason } = fields;
  if (code === "FAILED_PRECONDITION" && typeof service === "string" && Array.isArray(lines)) {
    return message.startsWith(`${service}: `) ? { kind: "unserved", service } : undefined;
  }
  const isNamed = OWN_REASONS.includes(reason);
  const hasOwnData = isNamed ||
    (fields === data && fields.constructor === Object && Object.keys(fields).every((name) => OWN_FIELDS.has(name)));
  if (data !== undefined && !hasOwnData) return undefined;
  for (const { kind, codes, words, hasData } of SENTENCES) {
    const found = codes.includes(code) && (hasOwnData || !hasData) ? words.exec(message) : null;
    if (found !== null) return found[1] === undefined ? { kind } : { kind, service: found[1] };
  }
  const isUnserved = isNamed || (hasOwnData && ("tried" in fields || ATTEMPT.test(message)));
  return isUnserved && ABSENT.includes(code) ? { kind: "unserved" } : undefined;
}

/**
 * Cuts a message where it begins to quote the details of one of Cell's errors, unless `maySee` accepts that error's
 * service, which is "" if unknown.
 *
 * An application that copies a message into an error of its own drops the reason, as an older worker does.
 */
export function withoutQuotedDetails(message: string, maySee: (service: string) => boolean): string {
  const log = LOG_LINES.exec(message);
  let shown = log === null || maySee(log[1]!) ? message : message.slice(0, log.index);
  if (!maySee("")) shown = shown.replace(TRIED_LINES, "");
  for (const { kind, words } of SENTENCES) {
    const found = kind === "late" || kind === "no-method" ? null : words.exec(shown);
    if (found !== null && !maySee(found[1] ?? "")) shown = shown.slice(0, found.index + found[0].length);
  }
  return shown;
}

/**
 * How a process ended, where a released format has only the supervisor's sentence: in the status of an instance, and in
 * the stored failure of `before_release`.
 */
export function endingIn(sentence: string): "not-spawned" | "out-of-memory" | "exit-code" | undefined {
  if (sentence.includes("could not be started: ")) return "not-spawned";
  if (sentence.includes("killed by the kernel, since memory was short")) return "out-of-memory";
  return /exited with code [1-9]\d*$/.test(sentence) ? "exit-code" : undefined;
}

/** Whether the failure of a `cell` on another machine says that it does not know a command. */
export function lacksCommand({ message }: CellError, command: string): boolean {
  return message.includes(`no command "${command}"`);
}

/** Whether a change in a server's refusal of a signature is a property that the server does not know. */
export function isUnknownProperty({ message }: { readonly message: string }): boolean {
  return message.startsWith("callers send a property that");
}

/** Reads a store member's state from its warnings, if it lacks the method `standing`. */
export function olderStanding(
  warnings: readonly string[],
): {
  is_blank: boolean;
  awaits_restore: boolean;
  is_replaced: boolean;
  misses_voters: boolean;
  log_end?: { index: number; term: number };
} {
  const says = (words: string): boolean => warnings.some((warning) => warning.startsWith(words));
  const end = /log ends with entry (\d+) of term (\d+)/.exec(warnings.join());
  return {
    is_blank: says("there is no store yet"),
    awaits_restore: says("the restore of a snapshot was not finished"),
    is_replaced: says("this node has a store of its own"),
    misses_voters: warnings.some((warning) => warning.includes("cannot be reached")),
    ...end !== null && { log_end: { index: Number(end[1]), term: Number(end[2]) } },
  };
}
