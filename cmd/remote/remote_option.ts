import { UsageError } from "../../lib/base/mod.ts";

/** A command line without its `--remote`. */
export interface RemoteOption {
  /** The value of `--remote`, or undefined if it is not given. */
  readonly host: string | undefined;
  readonly words: string[];
}

/** Extracts `--remote HOST` or `--remote=HOST` from the arguments before `--`. Throws UsageError. */
export function takeRemoteOption(given: readonly string[]): RemoteOption {
  const rest = [...given];
  const words: string[] = [];
  const hosts = new Set<string>();
  while (rest.length > 0 && rest[0] !== "--") {
    const word = rest.shift()!;
    if (word === "--remote") hosts.add(checkedHost(rest.shift() ?? "", "--remote"));
    else if (word.startsWith("--remote=")) hosts.add(checkedHost(word.slice("--remote=".length), "--remote"));
    else words.push(word);
  }
  if (hosts.size > 1) throw new UsageError(`--remote: expected one host, found ${[...hosts].join(" and ")}`);
  return { host: [...hosts][0], words: [...words, ...rest] };
}

/**
 * Validates and returns `host`, which ssh must not be able to read as an option. Shell metacharacters are refused too,
 * because a ProxyCommand puts the host into a shell command. Throws a UsageError that begins with `source`.
 */
export function checkedHost(host: string, source: string): string {
  if (/^[\p{L}\d_.:@%+/[\]-]+$/u.test(host) && !/(^|[@/[])-/.test(host)) return host;
  throw new UsageError(`${source}: expected an ssh host such as root@vps, found ${JSON.stringify(host)}`);
}
