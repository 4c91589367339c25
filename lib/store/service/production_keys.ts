/**
 * Hides the keys of stages (non-production copies of an application) from production's range operations. The called
 * member splits a range into the parts before and after the stage keys, and joins the results. So the log's format and
 * meaning are unchanged, and members of earlier versions apply it identically.
 */
import { STAGE_KEYS, sum } from "../../base/mod.ts";
import { type Operation, type Page, type RangeOptions, type Result, type Selection, selectsPrefix } from "../kv/mod.ts";

/**
 * Reports whether a selection overlaps the stage keys from outside. A selection that starts among them requests them
 * deliberately.
 */
export function spansStages(selection: Selection): boolean {
  return !("key" in selection) && selectsPrefix(selection, STAGE_KEYS) &&
    !("prefix" in selection ? selection.prefix : selection.from).startsWith(STAGE_KEYS);
}

/** Returns the parts of a selection that lie outside the stage keys, in order. */
export function productionParts(selection: Selection): Selection[] {
  if ("key" in selection || !spansStages(selection)) return [selection];
  const { from, to } = "prefix" in selection ? { from: selection.prefix, to: endOf(selection.prefix) } : selection;
  const before = { from, to: STAGE_KEYS };
  return to?.startsWith(STAGE_KEYS) ? [before] : [before, { from: endOf(STAGE_KEYS)!, to }];
}

/** Splits an operation into one operation for each of its `productionParts`. */
export function splitOperation(operation: Operation): Operation[] {
  if (operation.kind === "put") return [operation];
  return productionParts(operation.selection).map((selection) => ({ ...operation, selection }));
}

/** Merges the results of split operations, so that each of `operations` has one result. */
export function joinResults(operations: readonly Operation[], results: readonly Result[]): readonly Result[] {
  if (results.length === operations.length) return results;
  const rest = [...results];
  return operations.map((operation) => {
    const parts = rest.splice(0, splitOperation(operation).length);
    if (operation.kind === "put") return { kind: "put" };
    return operation.kind === "delete"
      ? { kind: "delete", count: sum(parts.map((part) => part.kind === "delete" ? part.count : 0)) }
      : { kind: "range", ...joinPages(parts.filter((part) => part.kind === "range"), operation.options) };
  });
}

/** Joins the pages of a range's `productionParts` into one page. */
export function joinPages(pages: readonly Page[], { limit = Infinity, isReverse }: RangeOptions): Page {
  const [first, second] = isReverse ? pages.toReversed() : pages;
  if (first === undefined || second === undefined) return first!;
  const count = first.count + second.count;
  if (first.hasMore) return { ...first, count };
  const items = [...first.items, ...second.items];
  return { items: items.slice(0, limit), count, hasMore: second.hasMore || items.length > limit };
}

/** Returns the first key after all keys with an ASCII prefix; undefined for the empty prefix. */
function endOf(prefix: string): string | undefined {
  return prefix === ""
    ? undefined
    : prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}
