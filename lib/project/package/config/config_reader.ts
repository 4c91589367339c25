import { IDLE_MS_MIN } from "../../../service/agent_api/mod.ts";
import { CellError, didYouMean, parseDurationMs, shortened, TIMER_MS_MAX, toCellError } from "../../../base/mod.ts";
import {
  assertUserServiceName,
  INSTANCES_MAX,
  isTable,
  TomlFile,
  type TomlTable as Table,
} from "../../../host/home/mod.ts";
import { parseAccessList } from "../../../service/mod.ts";

/** More characters of a value help nobody. */
const SHOWN_LENGTH_MAX = 80;

/** Reads the values of a `cell.toml`; every complaint has the file, the line as far as it is known, and the key. */
export class ConfigReader {
  readonly #file: TomlFile;

  constructor(path: string, text: string) {
    this.#file = new TomlFile(path, text);
  }

  document(): Table {
    try {
      return this.#file.parse();
    } catch (error) {
      const [, key, bare] = /^\s*(\w+)\s*=\s*([\d.]+ *(?:%|(?:ms|[smh]|[kmg]i?b?)\b))/im.exec(this.#file.text) ?? [];
      const advice = bare === undefined
        ? ""
        : ` Write ${bare.endsWith("%") ? "a share" : "it"} in quotes: ${key} = "${bare}"`;
      throw new CellError("INVALID_ARGUMENT", `${(error as Error).message}.${advice}`, { cause: error });
    }
  }

  table(name: string, value: unknown): Table {
    if (value === undefined) return {};
    if (isTable(value)) return value;
    throw this.refused(name.split(".").at(-1)!, `expected a table [${name}], found ${show(value)}`);
  }

  refuseUnknown(table: string, values: Table, known: readonly string[], advice: (key: string) => string): void {
    const other = Object.keys(values).find((key) => !known.includes(key));
    if (other === undefined) return;
    const where = table === "" ? "" : `[${table}] `;
    throw this.refused(other, `${where}${other}: there is no such key.${advice(other) || didYouMean(other, known)}`);
  }

  name(value: unknown): string | undefined {
    const name = this.text("cell", "name", value);
    if (name === undefined) return undefined;
    try {
      assertUserServiceName(name);
    } catch (error) {
      throw this.refused("name", `[cell] name: ${toCellError(error).message}`);
    }
    return name;
  }

  text(table: string, key: string, value: unknown): string | undefined {
    if (value === undefined) return undefined;
    if (typeof value === "string" && value !== "" && !value.includes("\0")) return value;
    throw this.refused(key, `[${table}] ${key}: expected text in quotes, found ${show(value)}`);
  }

  /** A list of texts below [cell]; a single text counts as a list of one. */
  texts(key: string, value: unknown, example: string): string[] | undefined {
    if (value === undefined) return undefined;
    const list: unknown[] = Array.isArray(value) ? value : [value];
    const wrong = list.find((text) => typeof text !== "string" || text === "" || text.includes("\0"));
    if (wrong === undefined) return list as string[];
    throw this.refused(key, `[cell] ${key}: expected a list such as ${example}, found ${show(wrong)}`);
  }

  swap(value: unknown): "beside" | "after" | undefined {
    const mode = typeof value === "string" ? value.toLowerCase() : value;
    if (mode === undefined || mode === "beside" || mode === "after") return mode;
    throw this.refused("swap", `[cell] swap: expected "beside" or "after", found ${show(value)}`);
  }

  isPublic(value: unknown): boolean {
    const word = typeof value === "string" ? value.toLowerCase() : String(value ?? false);
    if (!Array.isArray(value) && (word === "true" || word === "false")) return word === "true";
    throw this.refused("public", `[cell] public: expected true or false, found ${show(value)}`);
  }

  count(key: string, value: unknown, min: number): number | undefined {
    if (value === undefined) return undefined;
    const count = typeof value === "string" && /^\d+$/.test(value) ? Number(value) : value;
    if (typeof count === "number" && Number.isInteger(count) && count >= min && count <= INSTANCES_MAX) return count;
    throw this.#biology(key, `a whole number from ${min} to ${INSTANCES_MAX}`, value);
  }

  idleTime(key: string, value: unknown): number | undefined {
    if (value === undefined) return undefined;
    const found = typeof value === "string" ? parseDurationMs(value) : undefined;
    if (found !== undefined && found >= IDLE_MS_MIN && found <= TIMER_MS_MAX) return found;
    throw this.#biology(key, 'a duration in quotes such as "30s", "5m" or "1h", from 100 ms to 24 days', value);
  }

  environment(value: unknown): Record<string, string> {
    const table = this.table("cell.env", value);
    const env: Record<string, string> = {};
    for (const [key, found] of Object.entries(table)) {
      if (typeof found !== "string") {
        const advice = isTable(found) ? "" : ` Write it in quotes: ${key} = "${String(found)}"`;
        throw this.refused(key, `[cell.env] ${key}: expected text, found ${show(found)}.${advice}`);
      }
      Object.defineProperty(env, key, { value: found, enumerable: true, configurable: true, writable: true });
    }
    return env;
  }

  access(value: unknown): string[] {
    if (!Array.isArray(value) || value.some((name) => typeof name !== "string")) {
      const found = value === undefined ? "nothing" : show(value);
      const expected = 'a list of names in quotes such as ["trader", "ops-*"]';
      throw this.refused(
        value === undefined ? "cell.access" : "allow",
        `[cell.access] allow: expected ${expected}, found ${found}`,
      );
    }
    try {
      parseAccessList(value);
    } catch (error) {
      throw this.refused("allow", `[cell.access] allow: ${toCellError(error).message}`);
    }
    return value;
  }

  /** The error for a key, with the line that it is written on. */
  refused(key: string, why: string): CellError {
    return new CellError("INVALID_ARGUMENT", `${this.#file.placeOf(key)}: ${why}`);
  }

  #biology(key: string, expected: string, found: unknown): CellError {
    return this.refused(key, `[cell.biology] ${key}: expected ${expected}, found ${show(found)}`);
  }
}

/** A value of a TOML document as an error shows it. */
export function show(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (isTable(value)) return "a table";
  if (typeof value === "object") return `the date ${String(value)}`;
  const text = typeof value === "string" ? JSON.stringify(value) : String(value);
  return shortened(text, SHOWN_LENGTH_MAX);
}
