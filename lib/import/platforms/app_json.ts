import { orElse } from "../../base/mod.ts";
import { cronProblem } from "../../schema/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";

/** An item of `cron` in Dokku's `app.json`. */
export interface CronJob {
  /** A command line, or the name of a process. */
  readonly command: string;
  readonly schedule: string;
  /** Why Cell cannot run it; undefined if it can. */
  readonly problem: string | undefined;
}

/** Returns the jobs of `app.json`; undefined if that is malformed. */
export function readCronJobs(project: ProjectFolder): CronJob[] | undefined {
  const json = orElse(() => Object(JSON.parse(project.text("app.json") ?? "{}")), undefined);
  return json && [json.cron ?? []].flat().map((item) => {
    const { command, schedule, maintenance } = Object(item);
    const job = { command: String(command).trim(), schedule: String(schedule) };
    if (typeof command !== "string" || job.command === "") return { ...job, problem: "it has no command" };
    return { ...job, problem: maintenance ? "it is in maintenance" : cronProblem({ cron: job.schedule })?.message };
  });
}
