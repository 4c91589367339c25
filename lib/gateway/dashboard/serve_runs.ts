import { CellError, jsonText, toCellError } from "../../base/mod.ts";
import { assertServiceName } from "../../host/home/mod.ts";
import type { RunFilter } from "../../service/agent_api/mod.ts";
import { assertObserves } from "../access/mod.ts";
import type { Gateway } from "../context/mod.ts";
import { JSON_HEADERS } from "../http_mapping/mod.ts";
import type { RunsAnswer } from "./run_types.ts";

/** The most runs on the page. */
const SHOWN_RUNS_MAX = 50;

/**
 * Adds `/_cell/runs/SERVICE?key=KEY`. Only a POST by someone who may call the service wakes it, so that an open page does
 * not keep it from scaling to zero.
 */
export function serveRuns({ routes, view }: Gateway): void {
  routes.on(["GET", "POST"], "/_cell/runs/:service", async ({ env: { grant }, req }) => {
    assertObserves(grant);
    const service = req.param("service");
    assertServiceName(service);
    if (!grant.maySee(service)) {
      throw new CellError("PERMISSION_DENIED", `this token is not for the service ${service}`);
    }
    const { agent } = view;
    if (agent === undefined) throw new CellError("UNAVAILABLE", "the agent of this node does not answer");
    const key = req.query("key");
    const letsSleep = req.method !== "POST" || !grant.mayCall(service);
    const list = (filter: RunFilter, limit: number) => agent.listRuns(service, { filter, limit, letsSleep });
    const read = async (): Promise<RunsAnswer> => {
      const [newest, failed] = await Promise.all([
        list({}, SHOWN_RUNS_MAX + 1),
        list({ state: "failed" }, SHOWN_RUNS_MAX),
      ]);
      // A failed run needs the viewer, however old it is.
      const all = [...failed, ...newest.filter(({ state }) => state !== "failed")];
      const chosenKey = key ?? all[0]?.key;
      const chosen = chosenKey === undefined ? [] : await list({ key: chosenKey }, SHOWN_RUNS_MAX);
      return { kind: "runs", runs: all.slice(0, SHOWN_RUNS_MAX), hasMore: all.length > SHOWN_RUNS_MAX, chosen };
    };
    const answer = await read().catch((error: unknown): RunsAnswer => {
      const { code } = toCellError(error);
      if (code !== "NOT_FOUND" && code !== "ABORTED") throw error;
      return { kind: code === "ABORTED" ? "asleep" : "no-workflows" };
    });
    return new Response(jsonText(answer), { headers: JSON_HEADERS });
  });
}
