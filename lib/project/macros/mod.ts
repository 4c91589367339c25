/**
 * Macros: a running service adds properties to a type and writes files from it. A macro is a method that is told a type and
 * answers with data, so foreign code never runs inside a build (decision 0106).
 *
 * **The way of a tag.** The compiler follows the imports with the schema reader's settings (`files_to_expand.ts`), and
 * `find_tags.ts` finds `@expand SERVICE.MACRO` in those files. `tag_order.ts` puts the types that a type mentions before
 * it. For each tag the schema reader reads the type (`tagged_type_reader.ts`). It sees no declaration from the disk, only the
 * properties that earlier tags added in this run. So an input never depends on its own output, and is the same on every
 * machine. If the lock has a pin for that input and the pin's files are intact, the pin answers. Otherwise the macro is
 * called (`macro_caller.ts`), and must still answer the pinned input as before (`outdated_pins.ts`).
 *
 * **Answers are foreign data.** A type's text is parsed and printed anew before it enters a declaration
 * (`added_properties.ts`). A path must lead to a plain, visible file of the project (`check_output_paths.ts`).
 *
 * **A lock proves nothing.** It may come from a clone. Generated code has a mark in its own text
 * (`generated_code_marker.ts`). The journal lies in the home, and so does the record of the files that may be removed
 * again (decision 0107).
 *
 * **Writing.** `planned_changes.ts` compares the wanted files with the disk and refuses before anything is written.
 * `journaled_write.ts` first records all changes in a journal, which the next command finishes after a kill. Commands
 * of one project run one at a time (`project_mutex.ts`).
 *
 * **The usual case is cheap.** `lock_freshness_cache.ts` loads no compiler. A file without tags or aliases costs one
 * scan of its text. After a full comparison, a stamp in the cache holds the hash of every file that was involved (decision 0107).
 *
 * **Invariants.** A file that somebody wrote or changed is replaced only with `force`, a source never. A command writes
 * all of its files or none. While input and outputs fit the lock, nobody is called.
 */
export { expand, type ExpandOptions, verifyPins } from "./expand.ts";
export { type ExpandReport, reportLines } from "./expand_report.ts";
export { pinsFit } from "./lock_freshness_cache.ts";
