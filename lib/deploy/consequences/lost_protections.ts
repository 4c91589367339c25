import { parseDurationMs } from "../../base/mod.ts";
import { CAPSID_DEFAULTS, type CapsidSettings } from "../../host/sandbox/mod.ts";
import { dataPolicy } from "../../package/data_policy/mod.ts";
import {
  defaultDataSettings,
  stricterAddresses,
  stricterCallers,
  stricterNetwork,
  stricterPaths,
  stricterSandbox,
} from "../../package/mod.ts";
import { type DeployChange, UNKNOWN_VALUE } from "../../service/agent_api/mod.ts";
import { droppedTableWarning } from "./copy_warnings.ts";

type Value = DeployChange["before"];

/** A setting that protects a service. */
interface Rule {
  isLoosened(before: Value, after: Value): boolean;
  /** The words for its removal, if they differ from those for another change. */
  readonly removal?: string;
}

/** The protections, by the key of their change. A value is null where the setting is absent or has its default. */
const RULES: Readonly<Record<string, Rule>> = {
  "http.password": { isLoosened: isRemoved, removal: "loses its password, so that every visitor gets in" },
  "http.allow_from": {
    isLoosened: by(listOf, stricterAddresses),
    removal: "loses allow_from, so that visitors from any address get in",
  },
  "access.allow": {
    // A first list loosens nothing: its author names the callers on purpose.
    isLoosened: (before, after) => before !== null && by(listOf, stricterCallers)(before, after),
    removal: "opens to every caller: the release before has [cell.access], and this one has not",
  },
  "capsid.sandbox": {
    isLoosened: by((text) => (text ?? CAPSID_DEFAULTS.sandbox) as CapsidSettings["sandbox"], stricterSandbox),
  },
  "capsid.network": {
    isLoosened: by((text) => (text ?? CAPSID_DEFAULTS.network) as CapsidSettings["network"], stricterNetwork),
  },
  "capsid.read": { isLoosened: by((text) => listOf(text) ?? [], stricterPaths) },
  "capsid.write": { isLoosened: by((text) => listOf(text) ?? [], stricterPaths) },
  "data.copies": { isLoosened: by((text) => Number(text ?? defaultDataSettings().copies), Math.max) },
  "data.min_copies": {
    isLoosened: by((text) => Number(text ?? dataPolicy(defaultDataSettings()).minCopies), Math.max),
  },
  "data.backup": { isLoosened: isRemoved, removal: "loses its backup, because [cell.data] names none" },
  "data.backup_keep": {
    isLoosened: by((text) => text === null ? defaultDataSettings().backupKeepMs : parseDurationMs(text)!, Math.max),
  },
};

/**
 * Returns a line for each protection that a preview's changes remove or loosen. `subject` is the service. Returns none if
 * the settings of a release are unknown.
 */
export function lostProtections(subject: string, changes: readonly DeployChange[]): string[] {
  if (hasUnknown(changes)) return [];
  const changeOf = (key: string): DeployChange | undefined => changes.find((change) => change.key === key);
  const sandbox = changeOf("sandbox");
  // A table that comes or goes as a whole says more than its keys, whose defaults apply on one side only.
  const wholes = [...sandbox ? ["capsid."] : [], ...["http", "data"].filter(changeOf).map((key) => `${key}.`)];
  const ofKeys = changes.filter(({ key }) => !wholes.some((table) => key.startsWith(table)))
    .flatMap(({ key, before, after }) => {
      const rule = RULES[key];
      if (!rule?.isLoosened(before, after)) return [];
      const words = after === null && rule.removal ||
        `loosens ${key} from ${before ?? "its default"} to ${after ?? "its default"}`;
      return [`${subject} ${words}`];
    });
  const lines = [
    ...ofKeys,
    sandbox?.before === "own files" &&
    `${subject} gets to see the whole machine, and the release before saw only its own files. See [cell.capsid]`,
    changeOf("data")?.after === null && droppedTableWarning(subject),
  ];
  return [...new Set(lines.filter((line) => line !== false))];
}

/** Whether the agent could not read the package of one of the releases. */
export function hasUnknown(changes: readonly DeployChange[]): boolean {
  return changes.some(({ before, after }) => before === UNKNOWN_VALUE || after === UNKNOWN_VALUE);
}

function isRemoved(_: Value, after: Value): boolean {
  return after === null;
}

function by<T>(read: (text: Value) => T, stricter: (present: T, other: T) => T): Rule["isLoosened"] {
  return (before, after) => !Bun.deepEquals(stricter(read(before), read(after)), read(after));
}

function listOf(text: Value): readonly string[] | undefined {
  return text === null ? undefined : JSON.parse(text);
}
