import { jsonText } from "../base/mod.ts";
import { compareStoredTypes, type EventType, type WorkflowShape } from "../schema/mod.ts";
import type { Engine } from "./engine.ts";
import type { Misfit } from "./requests.ts";
import { UNFINISHED } from "./run_table.ts";
import { laterPatternOf, patternOf } from "./step_names.ts";

/** A step of an unfinished run, or a signal that is kept for it, under the name of its wait. */
interface Stored {
  readonly run: number;
  readonly name: string;
  readonly hasValue: 0 | 1;
}

const STORED = `
  SELECT run, name, steps.state = 'done' AS hasValue FROM runs JOIN steps ON run = id
  WHERE workflow = ?1 AND runs.${UNFINISHED} AND pattern IS NOT NULL
  UNION ALL
  SELECT runs.id, 'wait ' || name, 1 FROM signals JOIN runs USING (key) WHERE workflow = ?1 AND ${UNFINISHED}`;

/** See `RunRequests.runMisfits`. It reads the runs of a workflow only if its source has changed in a way that matters. */
export function findMisfits(engine: Engine, next: { [name: string]: WorkflowShape }, isAccepted: boolean): Misfit[] {
  return [...engine.options.workflows.values()].flatMap(({ name: workflow, shape }) => {
    if (shape === undefined) return [];
    const other = Object.hasOwn(next, workflow) ? next[workflow] : undefined;
    const change = other && changeOf(shape.args, other.args);
    const ofAll = other === undefined ? "the workflow is gone" : change && `its arguments have changed: ${change}`;
    const misfits = other === undefined ? [] : misfitSteps(engine, workflow, shape, other, isAccepted);
    if (ofAll === undefined) return misfits;
    const sql = `SELECT count(*) AS runs FROM runs WHERE workflow = ? AND ${UNFINISHED}`;
    const { runs } = engine.journal.get<{ runs: number }>(sql, workflow)!;
    return runs === 0 ? misfits : [{ workflow, problem: ofAll, runs }, ...misfits];
  });
}

/** Lets a run go on in a release without some of its stored steps. */
export function forgetLackingSteps({ journal, table }: Engine, run: number, shape: WorkflowShape | undefined): void {
  for (const { name, pattern } of shape === undefined ? [] : table.stepsOf(run)) {
    if (pattern === null || laterPatternOf(shape!, name, pattern) !== undefined) continue;
    journal.write("UPDATE steps SET pattern = NULL WHERE run = ? AND name = ?", run, name);
  }
}

function misfitSteps(
  engine: Engine,
  workflow: string,
  shape: WorkflowShape,
  other: WorkflowShape,
  isAccepted: boolean,
): Misfit[] {
  const isKept = ([pattern, type]: [string, EventType]): boolean =>
    Object.hasOwn(other.steps, pattern) && changeOf(type, other.steps[pattern]!) === undefined;
  if (Object.entries(shape.steps).every(isKept)) return [];
  const problems = new Map<string, string | undefined>();
  const runsByProblem = new Map<string, Set<number>>();
  for (const { run, name, hasValue } of engine.journal.iterate<Stored>(STORED, workflow)) {
    const cacheKey = `${hasValue}${name}`;
    if (!problems.has(cacheKey)) problems.set(cacheKey, problemOf(name, hasValue === 1, shape, other));
    const problem = problems.get(cacheKey);
    if (problem !== undefined) runsByProblem.set(problem, (runsByProblem.get(problem) ?? new Set()).add(run));
  }
  if (isAccepted) {
    for (const runs of runsByProblem.values()) for (const run of runs) forgetLackingSteps(engine, run, other);
  }
  return [...runsByProblem].map(([problem, runs]) => ({ workflow, problem, runs: runs.size }));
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
