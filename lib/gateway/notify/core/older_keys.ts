import { isOpen, type Problem } from "./problem_watch.ts";
import type { Told } from "./shared_state.ts";

/**
 * Gives the problems that a sender of cfcee229 has reported the keys that it used, until they end. So neither an upgrade
 * nor its rollback posts them again. One such key can stand for several problems, and goes to the one that its title names.
 */
export function withReportedKeys(problems: readonly Problem[], told: readonly Told[]): Problem[] {
  const open = new Map(told.filter(isOpen).map((one) => [one.key, one]));
  return problems.map((problem) => {
    const { key, older } = problem;
    const reported = older && !open.has(key) ? open.get(older.key) : undefined;
    if (reported === undefined || !names(reported, problem)) return problem;
    open.delete(reported.key);
    return { ...problem, key: reported.key };
  });
}

function names(reported: Told, { title, older }: Problem): boolean {
  const { subject, node } = older!;
  if (node !== undefined && !reported.nodes.includes(node)) return false;
  return reported.title === title || subject === undefined || `${reported.title} `.includes(` ${subject} `);
}
