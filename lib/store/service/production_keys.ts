/**
 * Production's ranges leave out the keys of stages. The member that is called splits a range into the parts before and behind
 * them, and joins the results. So the log has no new meaning, and members of earlier versions apply it alike.
 */
import { STAGE_KEYS, sum } from "../../base/mod.ts";
import { type Operation, type Page, type RangeOptions, type Result, type Selection, selectsPrefix } from "../kv/mod.ts";

/** Whether a selection runs into the keys of stages. One that begins among them asks for them. */
export function spansStages(selection: Selection): boolean {
  return !("key" in selection) && selectsPrefix(selection, STAGE_KEYS) &&
    !("prefix" in selection ? selection.prefix : selection.from).startsWith(STAGE_KEYS);
}

/** The parts of a selection that are not the stages', in order. */
export function productionParts(selection: Selection): Selection[] {
  if ("key" in selection || !spansStages(selection)) return [selection];
  const { from, to } = "prefix" in selection ? { from: selection.prefix, to: endOf(selection.prefix) } : selection;
  const before = { from, to: STAGE_KEYS };
  return to?.startsWith(STAGE_KEYS) ? [before] : [before, { from: endOf(STAGE_KEYS)!, to }];
}

/** One operation for each of `productionParts`. */
export function splitOperation(operation: Operation): Operation[] {
  if (operation.kind === "put") return [operation];
  return productionParts(operation.selection).map((selection) => ({ ...operation, selection }));
}

/** One result for each of `operations`, whether they were split or not. */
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

/** The page of a range, from those of its `productionParts`. */
export function joinPages(pages: readonly Page[], { limit = Infinity, isReverse }: RangeOptions): Page {
  const [first, second] = isReverse ? pages.toReversed() : pages;
  if (first === undefined || second === undefined) return first!;
  const count = first.count + second.count;
  if (first.hasMore) return { ...first, count };
  const items = [...first.items, ...second.items];
  return { items: items.slice(0, limit), count, hasMore: second.hasMore || items.length > limit };
}

/** The first key behind those with a prefix of ASCII; undefined for the empty prefix. */
function endOf(prefix: string): string | undefined {
  return prefix === ""
    ? undefined
    : prefix.slice(0, -1) + String.fromCharCode(prefix.charCodeAt(prefix.length - 1) + 1);
}
