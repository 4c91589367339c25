import { addCount, jsonText } from "../base/mod.ts";
import { compareStoredTypes, type EventType, type WorkflowShape } from "../schema/mod.ts";
import type { Engine } from "./engine.ts";
import type { Journal } from "./journal.ts";
import type { Misfit } from "./requests.ts";
import { UNFINISHED } from "./run_table.ts";
import { laterPatternOf, patternOf } from "./step_names.ts";

/** The runs that are read without a pause. A million at once would block the service until its data fails over. */
export const COMPARED_RUNS_AT_ONCE = 1000;

/** A step of an unfinished run, or a signal that is kept for it, under the name of its wait. */
interface Stored {
  readonly run: number;
  readonly name: string;
  readonly hasValue: 0 | 1;
}

const COMPARED = `runs.id > ?2 AND runs.id <= ?3 AND workflow = ?1 AND runs.${UNFINISHED}`;
/** With CROSS JOIN, SQLite begins with the range of runs, and does not read all signals for each range. */
const STORED = `
  SELECT run, name, steps.state = 'done' AS hasValue FROM runs CROSS JOIN steps ON run = id
  WHERE ${COMPARED} AND pattern IS NOT NULL
  UNION ALL
  SELECT runs.id, 'wait ' || name, 1 FROM runs CROSS JOIN signals USING (key) WHERE ${COMPARED}`;

/** See `RunRequests.runMisfits`. It reads the runs of a workflow only if its source has changed in a way that matters. */
export async function findMisfits(
  engine: Engine,
  next: { [name: string]: WorkflowShape },
  isAccepted: boolean,
): Promise<Misfit[]> {
  const misfits: Misfit[] = [];
  for (const { name: workflow, shape } of engine.options.workflows.values()) {
    if (shape === undefined) continue;
    const other = Object.hasOwn(next, workflow) ? next[workflow] : undefined;
    const change = other && changeOf(shape.args, other.args);
    const ofAll = other === undefined ? "the workflow is gone" : change && `its arguments have changed: ${change}`;
    if (ofAll !== undefined) {
      const sql = `SELECT count(*) AS runs FROM runs WHERE workflow = ? AND ${UNFINISHED}`;
      const { runs } = engine.journal.get<{ runs: number }>(sql, workflow)!;
      if (runs > 0) misfits.push({ workflow, problem: ofAll, runs });
    }
    if (other !== undefined) misfits.push(...await misfitSteps(engine, workflow, shape, other, isAccepted));
  }
  return misfits;
}

/** Lets a run go on in a release without some of its stored steps. */
export function forgetLackingSteps({ journal, table }: Engine, run: number, shape: WorkflowShape | undefined): void {
  for (const { name, pattern } of shape === undefined ? [] : table.stepsOf(run)) {
    if (pattern === null || laterPatternOf(shape!, name, pattern) !== undefined) continue;
    journal.write("UPDATE steps SET pattern = NULL WHERE run = ? AND name = ?", run, name);
  }
}

async function misfitSteps(
  engine: Engine,
  workflow: string,
  shape: WorkflowShape,
  other: WorkflowShape,
  isAccepted: boolean,
): Promise<Misfit[]> {
  const isKept = ([pattern, type]: [string, EventType]): boolean =>
    Object.hasOwn(other.steps, pattern) && changeOf(type, other.steps[pattern]!) === undefined;
  if (Object.entries(shape.steps).every(isKept)) return [];
  const problems = new Map<string, string | undefined>();
  const counts = new Map<string, number>();
  for (const range of idRanges(engine.journal)) {
    const runsByProblem = new Map<string, Set<number>>();
    for (const { run, name, hasValue } of engine.journal.iterate<Stored>(STORED, workflow, ...range)) {
      const cacheKey = `${hasValue}${name}`;
      if (!problems.has(cacheKey)) problems.set(cacheKey, problemOf(name, hasValue === 1, shape, other));
      const problem = problems.get(cacheKey);
      if (problem !== undefined) runsByProblem.set(problem, (runsByProblem.get(problem) ?? new Set()).add(run));
    }
    for (const [problem, runs] of runsByProblem) {
      addCount(counts, problem, runs.size);
      if (isAccepted) { for (const run of runs) forgetLackingSteps(engine, run, other); }
    }
    await engine.journal.saved();
    await new Promise(setImmediate);
  }
  return [...counts].map(([problem, runs]) => ({ workflow, problem, runs }));
}

/** Yields ranges of ids with `COMPARED_RUNS_AT_ONCE` runs each, until it has reached the newest run. */
function* idRanges(journal: Journal): Generator<[after: number, last: number], void, void> {
  const sql = "SELECT max(id) AS last, count(*) AS runs FROM (SELECT id FROM runs WHERE id > ? ORDER BY id LIMIT ?)";
  for (let after = 0;;) {
    const { last, runs } = journal.get<{ last: number; runs: number }>(sql, after, COMPARED_RUNS_AT_ONCE)!;
    if (runs > 0) yield [after, last];
    if (runs < COMPARED_RUNS_AT_ONCE) return;
    after = last;
  }
}

function problemOf(name: string, hasValue: boolean, shape: WorkflowShape, other: WorkflowShape): string | undefined {
  const pattern = patternOf(shape, name);
  if (pattern === undefined) return undefined;
  const later = laterPatternOf(other, name, pattern);
  if (later === undefined) return `the step ${jsonText(pattern)} is gone`;
  const change = hasValue ? changeOf(shape.steps[pattern]!, other.steps[later]!) : undefined;
  return change && `the step ${jsonText(pattern)} has another type: ${change}`;
}

/** Why stored values of one type do not fit another. Nothing is known of `unknown`, and nobody reads `void`. */
function changeOf(stored: EventType, wanted: EventType): string | undefined {
  if (stored.type.kind === "unknown" || wanted.type.kind === "undefined") return undefined;
  const change = compareStoredTypes(stored, wanted).find(({ compatible }) => !compatible);
  return change && `${change.path}: ${change.message}`;
}
