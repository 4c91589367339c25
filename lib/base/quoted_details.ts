/** Matches the log lines that an agent adds to the failure of an instance. */
const LOG_LINES = /\nThe last lines of ([a-z][a-z0-9-]*)@\d+:\n/;
/** Matches the list of the instances that a call has tried, which names their nodes. */
const TRIED_LINES = /\n {2}tried [^\n]{1,200}?: [A-Z_]+: .*/s;

/** Each matches the words of an outage before its first node, address or advice. Its group is the service. */
const OUTAGE_LEADS: readonly RegExp[] = [
  /no majority(?=: \d+ of \d+ members)/,
  /the connection to ([\w-]+) (?:was lost|is closing)(?=: )/,
  /\b([\w-]{1,64}) ended the connection(?=: )/,
  /the latest writes of ([\w-]+) may not have been copied/,
  /publishing \S+(?=: the node agent, which stores events)/,
  /there is no store yet(?=: cell deploy)/,
  /\b([\w-]{1,64}) is stopped(?=(?: on node \S+)?: cell restart )/,
  // A node of 0.4.0 writes "kept as".
  /\b([\w-]{1,64}) is (?:kept as )?exactly-one, and no instance runs/,
  /no service named ([\w-]+) is (?:running|deployed) here\./,
  /the (nucleus) is (?:not running here|going down)/,
  /calling ([\w-]+)\.[\w$]+: no (?:answer|instance) within [\d.]+ ?[a-z]+/,
  /\b([\w-]{1,64}) is deployed(?= on .{1,400}, which (?:is|are) )/,
  /\b([\w-]{1,64}) (?:does not run|is not reachable from here)(?=: it waits )/,
  /\b([\w-]{1,64})(?=@\d+ (?:does not accept connections|does not run|is crash-looping): )/,
  /(?:connecting to|reaching)(?= (?:node |[\w-]+@\d))/,
];

/**
 * Cuts a message where it begins to quote the details of one of Cell's errors, unless `maySee` accepts that error's
 * service, which is "" if unknown.
 *
 * It has to read the words, because an application that copies a message into an error of its own drops the reason.
 */
export function withoutQuotedDetails(message: string, maySee: (service: string) => boolean): string {
  const log = LOG_LINES.exec(message);
  let shown = log === null || maySee(log[1]!) ? message : message.slice(0, log.index);
  if (!maySee("")) shown = shown.replace(TRIED_LINES, "");
  for (const lead of OUTAGE_LEADS) {
    const found = lead.exec(shown);
    if (found !== null && !maySee(found[1] ?? "")) shown = shown.slice(0, found.index + found[0].length);
  }
  return shown;
}
