import { CellError, counted } from "../../base/mod.ts";
import { checkEntries, entriesOf } from "../app/mod.ts";
import { type Context, report, TaskProgress } from "../model/mod.ts";
import type { Draft } from "./draft.ts";

/** Type-checks the services of an application whose package is not running already. `force` only warns of problems. */
export async function checkTypes(context: Context, { scope, packages, schemas, options }: Draft): Promise<void> {
  if (scope === undefined) return;
  const { app, services } = scope;
  // A package contains the schemas that it imports, so its hash also changes when types that it uses of another
  // service change.
  const running = new Set((await context.agent.fleet()).services.map(({ releases }) => releases[0]?.package));
  const changed = services.filter((_, index) => !running.has(packages[index]!.sha256));
  using progress = new TaskProgress(context);
  if (changed.length > 0) progress.update(`${app}: checking the types of ${counted(changed.length, "service")}`);
  const { problems } = await checkEntries(entriesOf(changed).values(), schemas, { skipsEvents: true });
  if (problems.length === 0) return;
  context.emit({ kind: "type-problems", problems });
  const found = `the types of ${app} have ${counted(problems.length, "problem")}`;
  if (!options.force) {
    throw new CellError("INVALID_ARGUMENT", `${found}. Nothing was changed. --force deploys it anyway`);
  }
  report(context, "type-problems-forced", undefined, found);
}
