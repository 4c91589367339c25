/** A scheduled service whose runs a test can read, whichever nodes are off. */
import { existsSync, readFileSync } from "node:fs";

/** One finished run. */
export interface LoggedRun {
  readonly id: string;
  readonly scheduledAt: number;
  readonly startedAt: number;
  readonly endedAt: number;
}

/** The source of a service whose method `tick` runs `work`, and then appends a `LoggedRun` to the file `log`. */
export function tickSource(cron: string, log: string, work = ""): string {
  return `import * as fs from "node:fs";
import { context, method } from "cell";
const log = ${JSON.stringify(log)};
export const tick = method({ cron: "${cron}", timeZone: "Europe/Berlin" }, async (): Promise<void> => {
  const startedAt = Date.now();
  ${work}
  fs.appendFileSync(log, JSON.stringify({ ...context().event, startedAt, endedAt: Date.now() }) + "\\n");
});
`;
}

/** In the order of their ends. */
export function loggedRuns(log: string): LoggedRun[] {
  return existsSync(log) ? readFileSync(log, "utf8").split("\n").slice(0, -1).map((line) => JSON.parse(line)) : [];
}
