import { type KeyReader, type Values, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import { DATA_TABLE } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";

/** The settings of `[cell.data]`. */
export type DataSettings = Values<typeof CELL_KEYS.data>;

/** Returns the `[cell.data]` settings of a manifest or configuration, or undefined if it has no such table. */
export function dataSettings({ settings }: { readonly settings?: WrittenSettings }): DataSettings | undefined {
  return settings?.[DATA_TABLE] === undefined ? undefined : valuesOrDefaults(CELL_KEYS.data, settings);
}

/** Returns the settings of an empty `[cell.data]`. */
export function defaultDataSettings(): DataSettings {
  return valuesOrDefaults(CELL_KEYS.data);
}

/** Returns the data settings as written in a `cell.toml`. Throws for keys that contradict each other. */
export function writtenDataSettings(reader: KeyReader): WrittenSettings {
  if (reader.table("cell", "data") === undefined) return {};
  const { copies, minCopies = 1, openFiles, trustFsync } = reader.read(CELL_KEYS.data);
  if (minCopies > copies) {
    throw reader.refused(
      ["cell", "data", "min_copies"],
      `expected at most copies, which is ${copies}, found ${minCopies}`,
    );
  }
  const cell = reader.table("cell");
  if (openFiles && cell?.["command"] === undefined && cell?.["image"] === undefined) {
    throw reader.refused(["cell", "data", "open_files"], "it needs a program of its own: set [cell] command or image");
  }
  if (trustFsync && !openFiles) throw reader.refused(["cell", "data", "trust_fsync"], "it needs open_files = true");
  return { [DATA_TABLE]: {}, ...reader.written(CELL_KEYS.data) };
}
