/**
 * The wording of type differences for one direction of data. Arguments go from callers to the server and results go
 * back, so the same difference means something else in each.
 */
export interface Direction {
  /**
   * Whether the receiver may ignore unknown properties. For arguments it may not, since an ignored argument is a
   * caller's mistake.
   */
  readonly overlooksProperties: boolean;
  /** The message if the values of `sent` do not fit `expected`. */
  differs(sent: string, expected: string): string;
  /** The message if only some values of `sent` fit `expected`. */
  exceeds(sent: string, expected: string): string;
  /** The message if the types differ, but every value of `sent` fits `expected`. */
  fits(sent: string, expected: string): string;
  /** The message if the receiver accepts values that are never sent. */
  further(accepted: string): string;
  /** The message if the receiver requires something that is never, or not always, sent. */
  missing(what: string, isSometimesThere: boolean): string;
  /** The message if something that is always sent is optional for the receiver. */
  relaxed(what: string): string;
  /** The message if something optional for the receiver is never sent. */
  absent(what: string): string;
  /** The message if something is sent that the receiver does not know. */
  unknown(what: string): string;
  /** The message if the two sides give one name to different positions, such as "argument 1" and "argument 2". */
  moved(name: string, sent: string, expected: string): string;
  /** The message if the two sides differ only in constraints that do not affect the schema's fingerprint. */
  checks(sent: string, expected: string): string;
}

/** Returns the wording for arguments. `server` names the receiver, such as "the new version". */
export function argumentsOf(server: string): Direction {
  return {
    overlooksProperties: false,
    differs: (sent, expected) => `callers send ${sent}, ${server} expects ${expected}`,
    exceeds: (sent, expected) => `callers may send ${sent}, ${server} expects ${expected}`,
    fits: (sent, expected) => `callers send ${sent}, and ${server} accepts ${expected}`,
    further: (accepted) => `${server} also accepts ${accepted}`,
    missing: (what, isSometimesThere) =>
      `${server} requires ${what} that callers ${isSometimesThere ? "may leave out" : "don't send"}`,
    relaxed: (what) => `${server} does not require ${what} that callers send`,
    absent: (what) => `${server} accepts a further optional ${what}`,
    unknown: (what) => `callers send ${what} that ${server} does not know`,
    moved: (name, sent, expected) => `callers send ${name} as ${sent}, ${server} expects it as ${expected}`,
    checks: (sent, expected) => checksText(server, expected, sent),
  };
}

/** Returns the wording for results, which go from the server to callers. */
export function resultOf(server: string): Direction {
  return {
    overlooksProperties: true,
    differs: (sent, expected) => `${server} returns ${sent}, callers expect ${expected}`,
    exceeds: (sent, expected) => `${server} may return ${sent}, callers expect ${expected}`,
    fits: (sent, expected) => `${server} returns ${sent}, and callers accept ${expected}`,
    further: (accepted) => `${server} does not return ${accepted}, which callers are ready for`,
    missing: (what, isSometimesThere) =>
      `${server} ${isSometimesThere ? "may leave out" : "does not return"} ${what} that callers require`,
    relaxed: (what) => `${server} always returns ${what} that callers take as optional`,
    absent: (what) => `${server} does not return an optional ${what}`,
    unknown: (what) => `${server} returns ${what} that callers do not know`,
    moved: (name, sent, expected) => `${server} returns ${name} as ${sent}, callers expect it as ${expected}`,
    checks: (sent, expected) => checksText(server, sent, expected),
  };
}

/**
 * The wording for events. A publisher does not know its handlers, so a handler may use only some of an event's fields.
 */
export const EVENTS: Direction = sentBy("the publisher", "the handler");

/** The wording for the values that the runs of a workflow have stored for a later release. */
export const STORED: Direction = sentBy("the running release", "this release");

function sentBy(sender: string, receiver: string): Direction {
  return {
    overlooksProperties: true,
    differs: (sent, expected) => `${sender} sends ${sent}, ${receiver} expects ${expected}`,
    exceeds: (sent, expected) => `${sender} may send ${sent}, ${receiver} expects ${expected}`,
    fits: (sent, expected) => `${sender} sends ${sent}, and ${receiver} accepts ${expected}`,
    further: (accepted) => `${receiver} also accepts ${accepted}`,
    missing: (what, isSometimesThere) =>
      `${receiver} requires ${what} that ${sender} ${isSometimesThere ? "may leave out" : "does not send"}`,
    relaxed: (what) => `${receiver} does not require ${what} that ${sender} sends`,
    absent: (what) => `${receiver} accepts a further optional ${what}`,
    unknown: (what) => `${sender} sends ${what} that ${receiver} does not know`,
    moved: (name, sent, expected) => `${sender} sends ${name} as ${sent}, ${receiver} expects it as ${expected}`,
    checks: (sent, expected) => checksText(receiver, expected, sent),
  };
}

function checksText(server: string, now: string, before: string): string {
  return [
    ...(now === "" ? [] : [`${server} also enforces ${now}`]),
    ...(before === "" ? [] : [`${server} does not enforce ${before}`]),
  ].join("; ");
}
