import type { Finding } from "../../service/agent_api/mod.ts";
import { type FindingCode, ruleOf } from "../../service/findings/mod.ts";
import type { KnownEntry } from "../../service/history/mod.ts";

/** These are steps of a crash, a start or a move, each of which has its own entry. */
const PASSING: readonly string[] = ["instance-down", "replica-starting", "data-moving"] satisfies FindingCode[];

/** A finding whose opening is in the journal. */
export interface OpenFinding extends Finding {
  readonly openedAtMs: number;
}

/**
 * Compares the `open` findings with those `found` now. A finding stays the same while only its text changes. One that
 * was opened before `keptBeforeMs` stays open: a new agent needs some time to find its predecessor's faults again.
 */
export function findingChanges(
  open: readonly OpenFinding[],
  found: readonly Finding[],
  nowMs: number,
  keptBeforeMs: number,
): { open: OpenFinding[]; entries: KnownEntry[] } {
  const notable = found.filter((finding) => ruleOf(finding).severity !== "note" && !PASSING.includes(finding.code));
  const current = new Map(notable.map((finding) => [keyOf(finding), { ...finding, openedAtMs: nowMs }]));
  const known = new Set(open.map(keyOf));
  const opened = [...current.values()].filter((finding) => !known.has(keyOf(finding)));
  const { staying = [], closed = [] } = Object.groupBy(
    open,
    (finding) => current.has(keyOf(finding)) || finding.openedAtMs < keptBeforeMs ? "staying" : "closed",
  );
  const entryOf = (kind: KnownEntry["kind"], finding: Finding, text: string): KnownEntry => {
    const { code, node, service } = finding;
    const key = keyOf(finding);
    return { at: new Date(nowMs), kind, code, key, text, ...node && { node }, ...service && { service } };
  };
  const entries = [
    ...closed.map((one) => ({
      ...entryOf("finding-closed", one, `${one.code}${one.subject ? ` of ${one.subject}` : ""} is over`),
      lengthMs: Math.max(0, nowMs - one.openedAtMs),
    })),
    ...opened.map((one) => entryOf("finding-opened", one, `${one.code}: ${one.text}`)),
  ];
  return { open: [...staying, ...opened], entries };
}

function keyOf({ code, node, service, subject }: Finding): string {
  return [code, node, service, subject].join(" ");
}
