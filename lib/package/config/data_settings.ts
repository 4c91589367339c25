import { type KeyReader, type Values, valuesOrDefaults, type WrittenSettings } from "../../host/toml/mod.ts";
import { DATA_TABLE } from "../format/mod.ts";
import { CELL_KEYS } from "./cell_keys.ts";
import { programSettings } from "./program_settings.ts";

/** The settings of `[cell.data]`. `exclude` begins with the patterns of `[cell] disposable`. */
export type DataSettings = Values<typeof CELL_KEYS.data> & { readonly openFiles: boolean };

/** Returns the `[cell.data]` settings of a manifest or configuration, or undefined if it has no such table. */
export function dataSettings(source: { readonly settings?: WrittenSettings }): DataSettings | undefined {
  if (source.settings?.[DATA_TABLE] === undefined) return undefined;
  const values = valuesOrDefaults(CELL_KEYS.data, source.settings);
  const { disposable } = valuesOrDefaults({ disposable: CELL_KEYS.settings.disposable }, source.settings);
  return {
    ...values,
    exclude: [...disposable, ...values.exclude],
    openFiles: values.openFiles ?? isDatabaseServer(source),
  };
}

/** Adds an empty `[cell.data]` to a configuration that lacks the table. */
export function withDataTable<Config extends { readonly settings?: WrittenSettings }>(config: Config): Config {
  return { ...config, settings: { [DATA_TABLE]: {}, ...config.settings } };
}

/** Whether a release runs only on nodes that can intercept writes. A database server without the key runs on any. */
export function requiresInterception({ settings }: { readonly settings?: WrittenSettings }): boolean {
  return valuesOrDefaults(CELL_KEYS.data, settings).openFiles === true;
}

/** Returns the settings of an empty `[cell.data]`. */
export function defaultDataSettings(): DataSettings {
  return { ...valuesOrDefaults(CELL_KEYS.data), openFiles: false };
}

/** Whether a program serves TCP and no HTTP. Intercepting any other program would slow its SQLite and its sockets. */
function isDatabaseServer(source: { readonly settings?: WrittenSettings }): boolean {
  const { command, isTcp, http } = programSettings(source);
  return command !== undefined && isTcp && http === undefined;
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
  if ((openFiles || trustFsync) && cell?.["command"] === undefined && cell?.["image"] === undefined) {
    const key = openFiles ? "open_files" : "trust_fsync";
    throw reader.refused(["cell", "data", key], "it needs a program of its own: set [cell] command or image");
  }
  if (trustFsync && openFiles === false) {
    throw reader.refused(["cell", "data", "trust_fsync"], "it cannot be combined with open_files = false");
  }
  // Only an intercepted sync can wait for the copies, so such a program needs a node that intercepts.
  const implied = trustFsync && { [CELL_KEYS.data.openFiles.path]: true };
  return { [DATA_TABLE]: {}, ...implied, ...reader.written(CELL_KEYS.data) };
}
