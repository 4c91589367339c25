import { jsonText, orThrow, tolerating } from "../../base/mod.ts";
import { isServiceName } from "../../host/home/mod.ts";
import { HistoryError } from "./history_error.ts";
import { DEPENDENCIES_MAX, KEYS_MAX, MIRRORS_MAX } from "./record_limits.ts";
import type {
  KeysBody,
  RecordBody,
  RegistryRecord,
  ReleaseBody,
  ReleaseDependency,
  SourceSeal,
  Vouch,
} from "./registry_record.ts";

type Fields = { readonly [name: string]: unknown };

const KEY = /^ed25519:[0-9a-f]{64}$/;
const HASH = /^[0-9a-f]{64}$/;
const SPECIES = /^[0-9a-f]{16}$/;
const TIME = /^\d{4}-\d\d-(\d\d)T\d\d:\d\d:\d\d\.\d{3}Z$/;
const SHOWN_LENGTH_MAX = 80;

/** Checks the form of a record and drops unknown fields. Throws `HistoryError`, naming the field. */
export function parseRecord(json: string): RegistryRecord {
  const fields = object(parsedJson(json), "record");
  return {
    number: count(fields["number"], "number"),
    previous: fields["previous"] === null ? null : hash(fields["previous"], "previous"),
    time: time(fields["time"], "time"),
    ...body(fields),
  };
}

/** Returns undefined for a malformed vouch. Released versions accept any value, so none may make a history invalid. */
export function parseVouch(value: unknown): Vouch | undefined {
  if (value === undefined) return undefined;
  return tolerating(HistoryError, () => {
    const fields = object(value, "vouch");
    return {
      service: service(fields["service"], "vouch.service"),
      host: key(fields["host"], "vouch.host"),
      until: time(fields["until"], "vouch.until"),
    };
  });
}

function parsedJson(json: string): unknown {
  return orThrow(() => JSON.parse(json), () => new HistoryError("it is not JSON"));
}

function body(fields: Fields): RecordBody {
  const kind = fields["kind"];
  switch (kind) {
    case "keys":
      return keysBody(fields);
    case "release":
      return releaseBody(fields);
    case "withdraw":
      return {
        kind,
        service: service(fields["service"], "service"),
        release: count(fields["release"], "release"),
        ...(fields["reason"] !== undefined && { reason: text(fields["reason"], "reason") }),
      };
    case "alive":
      return { kind };
    default:
      throw wrong("kind", "keys, release, withdraw or alive (a later version of cell may know more)", kind);
  }
}

function keysBody(fields: Fields): KeysBody {
  const keys = list(fields["keys"], "keys", key, KEYS_MAX);
  if (new Set(keys).size < keys.length) throw new HistoryError("keys: a key is listed twice");
  const threshold = count(fields["threshold"], "threshold");
  const most = Math.max(1, keys.length);
  if (threshold > most) throw wrong("threshold", `at most ${most}`, threshold);
  return { kind: "keys", authority: key(fields["authority"], "authority"), keys, threshold };
}

function releaseBody(fields: Fields): ReleaseBody {
  const dependencies = list(fields["dependencies"], "dependencies", dependency, DEPENDENCIES_MAX);
  if (new Set(dependencies.map((one) => one.name)).size < dependencies.length) {
    throw new HistoryError("dependencies: a name is listed twice");
  }
  const vouch = parseVouch(fields["vouch"]);
  return {
    kind: "release",
    service: service(fields["service"], "service"),
    release: count(fields["release"], "release"),
    package: hash(fields["package"], "package"),
    ...(fields["source"] !== undefined && { source: sourceSeal(fields["source"]) }),
    species: species(fields["species"], "species"),
    dependencies,
    cell: text(fields["cell"], "cell"),
    ...(fields["description"] !== undefined && { description: text(fields["description"], "description") }),
    ...(fields["methods"] !== undefined && { methods: list(fields["methods"], "methods", text) }),
    // Released versions accept any value here, so no value may make the history invalid.
    ...(typeof Object(fields["open"]).anyHost === "boolean" && { open: { anyHost: Object(fields["open"]).anyHost } }),
    ...(vouch !== undefined && vouch.service === fields["service"] && { vouch }),
  };
}

function sourceSeal(value: unknown): SourceSeal {
  const fields = object(value, "source");
  return { hash: hash(fields["hash"], "source.hash"), bytes: count(fields["bytes"], "source.bytes") };
}

function dependency(value: unknown, where: string): ReleaseDependency {
  const fields = object(value, where);
  return {
    name: service(fields["name"], `${where}.name`),
    service: service(fields["service"], `${where}.service`),
    authority: key(fields["authority"], `${where}.authority`),
    ...(fields["species"] !== undefined && { species: species(fields["species"], `${where}.species`) }),
    mirrors: list(fields["mirrors"], `${where}.mirrors`, text, MIRRORS_MAX),
  };
}

function object(value: unknown, where: string): Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) throw wrong(where, "an object", value);
  return value as Fields;
}

function list<T>(value: unknown, where: string, item: (value: unknown, where: string) => T, most = Infinity): T[] {
  if (!Array.isArray(value)) throw wrong(where, "a list", value);
  if (value.length > most) throw new HistoryError(`${where}: there are ${value.length}, and the limit is ${most}`);
  return value.map((one) => item(one, where));
}

function count(value: unknown, where: string): number {
  if (typeof value === "number" && Number.isSafeInteger(value) && value >= 1) return value;
  throw wrong(where, "a whole number from 1", value);
}

function text(value: unknown, where: string): string {
  if (typeof value === "string") return value;
  throw wrong(where, "text", value);
}

function matching(pattern: RegExp, expected: string): (value: unknown, where: string) => string {
  return (value, where) => {
    if (typeof value === "string" && pattern.test(value)) return value;
    throw wrong(where, expected, value);
  };
}

const key = matching(KEY, '"ed25519:" and 64 hexadecimal digits');
const hash = matching(HASH, "a SHA-256");
const species = matching(SPECIES, "16 hexadecimal digits");

function service(value: unknown, where: string): string {
  if (typeof value === "string" && isServiceName(value)) return value;
  throw wrong(where, "the name of a service", value);
}

/** Validates a timestamp strictly. `Date` alone would read 30 February as a day in March, and 24:00 as the next day. */
function time(value: unknown, where: string): string {
  const day = typeof value === "string" ? TIME.exec(value)?.[1] : undefined;
  if (day !== undefined && new Date(value as string).getUTCDate() === Number(day)) return value as string;
  throw wrong(where, "a time such as 2026-01-31T12:00:00.000Z", value);
}

function wrong(where: string, expected: string, found: unknown): HistoryError {
  return new HistoryError(`${where}: expected ${expected}, found ${shown(found)}`);
}

/** Formats a value for an error. Lists and objects are not printed, since deep nesting could overflow the stack. */
function shown(value: unknown): string {
  if (value === undefined) return "nothing";
  if (typeof value === "object" && value !== null) return Array.isArray(value) ? "a list" : "an object";
  return jsonText(typeof value === "string" ? value.slice(0, SHOWN_LENGTH_MAX) : value);
}
