import { toCellError, UsageError } from "../../lib/base/mod.ts";
import { meaningsOf, NODE_PORT } from "../../lib/host/home/mod.ts";
import { formatToken, parseToken } from "../../lib/net/identity/mod.ts";

/** Matches a `cell join` prefix before the token, because users paste the whole command line. */
const COMMAND = /^\s*(?:[$#>]\s*)?cell\s*join\s*(?=cell-)/i;

/** The parsed arguments of `cell join`. */
export interface JoinArguments {
  /** The token as `cell token create` printed it, even if copying has split it. */
  readonly token: string;
  /** The node addresses that the token contains. */
  readonly addresses: readonly string[];
  /** The HOST:PORT to contact, if the user gave one. */
  readonly address: string | undefined;
}

/**
 * Parses a token and an optional address after it. The token may be split into several words, as chat programs do.
 * Throws UsageError for anything else.
 */
export function readJoinArguments(words: readonly string[]): JoinArguments {
  const whole = tokenOf(words);
  if (!(whole instanceof Error)) return { ...whole, address: undefined };
  const last = words.at(-1)!;
  const beginning = words.length > 1 ? tokenOf(words.slice(0, -1)) : whole;
  if (!(beginning instanceof Error)) return { ...beginning, address: readAddress(last) };
  throw /[.:]/.test(last) ? beginning : whole;
}

/**
 * Parses a typed address into HOST:PORT, with the node port as the default. Throws UsageError if it is invalid or
 * ambiguous.
 */
export function readAddress(typed: string): string {
  const [meaning, other] = meaningsOf(typed.trim(), NODE_PORT);
  if (meaning === undefined) {
    throw new UsageError(`expected an address HOST:PORT, such as 203.0.113.7:${NODE_PORT}, found "${typed}"`);
  }
  if (other === undefined) return meaning;
  throw new UsageError(`${typed} can mean ${meaning} or ${other}. Write it as one of them`);
}

function tokenOf(words: readonly string[]): Omit<JoinArguments, "address"> | UsageError {
  try {
    const read = parseToken(words.join("").replace(COMMAND, ""));
    return { token: formatToken(read), addresses: read.addresses };
  } catch (error) {
    return new UsageError(toCellError(error).message);
  }
}
