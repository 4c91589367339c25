/**
 * Reads the hand-written TOML files, `cell.toml` and `node.toml`, using a table that declares their keys.
 *
 * **A key is one row** (`key_table.ts`): its path, its type, its default, its description in the manual, its
 * command-line option and, in `cell.toml`, the version that a node needs for it. The rows determine the TypeScript
 * type of the values, the "did you mean" errors for unknown keys (`key_reader.ts`), and the pages of `docs/reference`.
 * Rows are grouped by the object that their values form, which need not match the TOML tables.
 *
 * **A type is a parser** with a description of the values that it expects (`value_types.ts`). It accepts all
 * unambiguous spellings, such as a number in quotes or a word in capitals.
 *
 * **The parser finds the line of an error** (`toml_file.ts`). The runtime's parser reports no positions, so the file is
 * parsed again, one statement at a time. Turned down: searching for the key's name, which can also occur in other
 * tables, in longer names and inside strings.
 */
export { ambiguousAmounts, durationReading } from "./ambiguous_amounts.ts";
export { findTomlFile, unreadTomlFiles } from "./find_toml_file.ts";
export { KeyReader } from "./key_reader.ts";
export * from "./key_table.ts";
export { isTable, type Statement, TomlFile, type TomlTable, valueAt } from "./toml_file.ts";
export { parseToml } from "./parse_toml.ts";
export * from "./value_types.ts";
