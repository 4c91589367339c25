import { EntryError, isTable, refined, showValue, text, type ValueType, wholeNumber } from "../../host/toml/mod.ts";
import type { PortTable } from "../../service/proxy_protocol/mod.ts";
import { isInnerName } from "../format/mod.ts";

/** The maximum number of public ports of a service. Each is part of a record that all nodes store. */
const PORTS_MAX = 16;
const PORT = wholeNumber(1, 65535);
const STOP_SIGNALS: readonly NodeJS.Signals[] = [
  "SIGTERM",
  "SIGINT",
  "SIGQUIT",
  "SIGHUP",
  "SIGUSR1",
  "SIGUSR2",
  "SIGWINCH",
];

/**
 * The value type of a command: a program and its arguments. A single string with spaces is refused, because no shell
 * splits it.
 */
export const COMMAND: ValueType<string[]> = {
  expected: 'a list of words in quotes such as ["python3", "app.py"]',
  read(value) {
    if (typeof value === "string" && /\s/.test(value.trim())) {
      const words = /[|&;<>$`"'*=]/.test(value) ? ["sh", "-c", value] : value.trim().split(/\s+/);
      throw new RangeError(`expected a list of words, found one text. Write [${words.map(quoted).join(", ")}]`);
    }
    const words: unknown[] = Array.isArray(value) ? value : [value];
    const isWord = (word: unknown): boolean =>
      typeof word === "number" || (typeof word === "string" && !word.includes("\0"));
    return words.length > 0 && words[0] !== "" && words.every(isWord) ? words.map(String) : undefined;
  },
};

/** The value type of one command, or of a list of commands. */
export const COMMANDS: ValueType<string[] | string[][]> = {
  expected: COMMAND.expected,
  read(value) {
    if (!Array.isArray(value) || value.length === 0 || !value.every(Array.isArray)) return COMMAND.read(value);
    const commands = value.map((one) => COMMAND.read(one));
    return commands.every((one) => one !== undefined) ? commands : undefined;
  },
};

/** The name of a signal, in any letter case, with or without "SIG". */
export const STOP_SIGNAL: ValueType<NodeJS.Signals> = refined(
  text(`one of ${STOP_SIGNALS.map(quoted).join(", ")}`),
  (name) => STOP_SIGNALS.find((signal) => signal === name.trim().toUpperCase().replace(/^(?:SIG)?/, "SIG")),
);

/** The table `[cell.tcp]`. Its value is true, and its one key has a row of its own. */
export const TCP_TABLE: ValueType<true> = {
  expected: "a table without keys, or with an image's port",
  read: (value) => isTable(value) && Object.keys(value).every((name) => name === "port") ? true : undefined,
};

/** The table `[cell.ports]`. */
export const PORT_TABLE: ValueType<PortTable> = {
  expected: `a table [cell.ports] with at most ${PORTS_MAX} lines such as 2222 = 22`,
  read(value) {
    if (!isTable(value) || Object.keys(value).length > PORTS_MAX) return undefined;
    return Object.fromEntries(Object.entries(value).map(([name, target]) => [name, portTarget(name, target)]));
  },
};

function portTarget(name: string, written: unknown): PortTable[string] {
  if (/udp/i.test(`${name} ${showValue(written)}`)) throw new EntryError(name, "Cell forwards TCP only, and no UDP");
  if (PORT.read(name)?.toString() !== name) {
    throw new EntryError(name, `the key is the public port: expected ${PORT.expected}, as in 2222 = 22`);
  }
  const target = written === "{port}" ? written : PORT.read(written);
  if (target !== undefined) return target;
  throw new EntryError(name, `expected the program's port from 1 to 65535, or "{port}", found ${showValue(written)}`);
}

function quoted(word: string): string {
  return JSON.stringify(word);
}

/** A path inside the service's folder. A final slash marks a folder. */
export const WRITABLE_PATH: ValueType<string> = {
  expected: 'paths inside the folder, without wildcards, such as ["conf/", "app.ini"]',
  read(value) {
    if (typeof value !== "string" || /[*?\\]|^[!~]|\{data\}/.test(value)) return undefined;
    const path = value.replace(/^\.\//, "");
    if (/(?:^|\/)node_modules(?:\/|$)/.test(path)) {
      throw new RangeError(`${quoted(value)} cannot be data, because node_modules belongs to one release`);
    }
    return isInnerName(path.replace(/\/$/, "")) ? path : undefined;
  },
};

/** A pattern of `exclude`, normalized to one of `files`. A pattern such as `*.log` matches at any depth. */
export const EXCLUDED_PATTERN: ValueType<string> = refined(
  text('a list such as ["node_modules", "*.log"], without "!"', (pattern) => !/^!|^[./]*$/.test(pattern)),
  (pattern) => pattern.replace(/^\*[^/]*\/?$/, "**/$&").replace(/^\/+/, ""),
);
