import { MIB, parsePercentage, parseSizeBytes } from "../../../base/mod.ts";
import { between, EntryError, fromText, isTable, type ValueType } from "../../toml/mod.ts";

export const MEMORY: ValueType<number> = between(
  32 * MIB,
  Number.MAX_SAFE_INTEGER,
  "a size in quotes of at least 32MB, which an idle worker needs",
  fromText(parseSizeBytes),
);
/**
 * The value type of a sandbox's CPU limit. The minimum is 1 %, since the kernel grants no less than 1 ms in each 100
 * ms. A bare 50 is refused: it could mean half a core or fifty.
 */
export const CPU: ValueType<number> = between(
  0.01,
  1024,
  'a share of one core in quotes, at least "1%"',
  fromText((share) => share.includes("%") ? parsePercentage(share) : undefined),
);

/** The most that the confined services of one application may use together on a node. */
export interface AppCap {
  readonly memoryBytes?: number;
  readonly cpuShare?: number;
}

const CAP_FIELDS = new Map([["memory", ["memoryBytes", MEMORY] as const], ["cpu", ["cpuShare", CPU] as const]]);

/** The value type of the caps, by application. */
export const CAPS: ValueType<{ readonly [app: string]: AppCap }> = {
  expected: 'a table such as { shop = { memory = "512MB", cpu = "50%" } }',
  read: (value) =>
    isTable(value) ? Object.fromEntries(Object.entries(value).map(([app, cap]) => [app, capOf(app, cap)])) : undefined,
};

function capOf(app: string, written: unknown): AppCap {
  if (!isTable(written)) throw new EntryError(app, 'expected a table such as { memory = "512MB", cpu = "50%" }');
  return Object.fromEntries(
    Object.entries(written).map(([name, value]) => {
      const [field, type] = CAP_FIELDS.get(name) ?? [];
      const limit = type?.read(value);
      if (limit !== undefined) return [field, limit];
      throw new EntryError(app, `${name}: expected ${type?.expected ?? "memory or cpu"}`);
    }),
  );
}
