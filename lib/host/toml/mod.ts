/**
 * Reads the TOML files that people write, `cell.toml` and `node.toml`, by a table of their keys.
 *
 * **A key is one row** (`key_table.ts`): its path, its type, its default, its line in the manual and its option. From the rows
 * come the TypeScript type of the values, the refusal of unknown keys with "did you mean" (`key_reader.ts`), and the pages of
 * `docs/reference`. Rows are grouped by the object that their values form, which need not be the table that has them.
 *
 * **A type is a parser** with the words for what it expects (`value_types.ts`). It takes the spellings that can only mean one
 * thing, such as a number in quotes or a word in capitals.
 *
 * **The parser finds the line of an error** (`toml_file.ts`). The runtime's parser reports no positions, so the file is
 * parsed again, one statement at a time. Turned down: searching for the key's name, which also stands in other tables,
 * in longer names and inside texts.
 */
export { ambiguousAmounts, durationReading } from "./ambiguous_amounts.ts";
export { findTomlFile, unreadTomlFiles } from "./find_toml_file.ts";
export { KeyReader } from "./key_reader.ts";
export { type Key, key, type KeyGroup, type KeyTable, rowsOf, type Values, valuesOrDefaults } from "./key_table.ts";
export { isTable, type TomlTable, valueAt } from "./toml_file.ts";
export { parseToml } from "./parse_toml.ts";
export * from "./value_types.ts";
