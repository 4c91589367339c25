import { toCellError } from "../../lib/base/mod.ts";
import { meaningsOf, NODE_PORT } from "../../lib/host/home/mod.ts";
import { formatToken, parseToken } from "../../lib/net/identity/mod.ts";
import { UsageError } from "../cli/usage_error.ts";

/** People paste the whole line that another node printed or somebody sent. */
const COMMAND = /^\s*(?:[$#>]\s*)?cell\s*join\s*(?=cell-)/i;

/** What `cell join` is told. */
export interface JoinArguments {
  /** As `cell token create` printed it, whatever it went through since. */
  readonly token: string;
  /** Where to ask that are in the token. */
  readonly addresses: readonly string[];
  /** HOST:PORT, where the user says so. */
  readonly address: string | undefined;
}

/** Reads a token, which chats break into several words, and an address after it. Throws UsageError for anything else. */
export function readJoinArguments(words: readonly string[]): JoinArguments {
  const whole = tokenOf(words);
  if (!(whole instanceof Error)) return { ...whole, address: undefined };
  const last = words.at(-1)!;
  const beginning = words.length > 1 ? tokenOf(words.slice(0, -1)) : whole;
  if (!(beginning instanceof Error)) return { ...beginning, address: readAddress(last) };
  throw /[.:]/.test(last) ? beginning : whole;
}

/** An address as people type it, with its port. */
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
