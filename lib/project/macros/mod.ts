/**
 * Macros: a running service adds properties to a type and generates files from it. A macro is a method that receives a
 * type and returns data, so foreign code never runs inside a build. A *pin* is a macro's answer as recorded in the lock
 * file.
 *
 * **How a tag is expanded.** The compiler follows the imports with the schema reader's settings (`files_to_expand.ts`),
 * and `find_tags.ts` finds `@expand SERVICE.MACRO` in those files. `tag_order.ts` orders each type after the types that
 * it mentions. For each tag, the schema reader reads the type (`tagged_type_reader.ts`). It ignores generated
 * declarations on disk, and sees only the properties that earlier tags added in this run. So an input never depends on
 * its own output, and is the same on every machine. If the lock has a pin for that input and the pin's files are
 * intact, the pin is used. Otherwise the macro is called (`macro_caller.ts`), and must still give the pinned answer for
 * the pinned input (`outdated_pins.ts`).
 *
 * **Answers are untrusted.** A type's text is parsed and printed again before it enters a declaration
 * (`added_properties.ts`). A path must lead to a regular, non-hidden file of the project (`check_output_paths.ts`).
 *
 * **The lock file is untrusted too**, since it may come from a clone. So generated code has a marker in its own text
 * (`generated_code_marker.ts`). The journal is kept in the home, as is the record of the files that may be removed
 * again.
 *
 * **Writing.** `planned_changes.ts` compares the wanted files with the disk, and reports conflicts before anything is
 * written. `journaled_write.ts` first records all changes in a journal, which the next command completes after a kill.
 * Commands of one project run one at a time (`build/project_mutex.ts`).
 *
 * **The usual case is cheap.** `lock_freshness_cache.ts` loads no compiler. A file without tags or aliases costs one
 * scan of its text. After a full comparison, a stamp in the cache holds the hash of every file that was involved.
 *
 * **Invariants.** A file that a user wrote or changed is replaced only with `force`, and a source file is never
 * replaced. A command writes all of its files or none. No macro is called while the inputs and outputs match the lock.
 *
 * A changed macro that still gives the pinned answer goes unnoticed. Turned down: pinning the hash of the source file,
 * because every edit would then need the macro's service.
 */
export { expand, verifyPins } from "./expand.ts";
export { type ExpandReport, reportLines } from "./expand_report.ts";
export { pinsFit } from "./lock_freshness_cache.ts";
