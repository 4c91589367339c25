import { setTimeout as sleep } from "node:timers/promises";
import { SECOND } from "../../../lib/base/mod.ts";
import { surveyData } from "../../data/data_nodes.ts";

const POLL_MS = 2 * SECOND;
/** The number of polls in a row that must find an error. A lost connection causes one too, but only briefly. */
const FAILED_POLLS_MIN = 5;

/** Resolves with the reason once the owner of a service's data keeps failing to copy it to `node`. Rejects if `signal` aborts. */
export async function untilCopyFails(service: string, node: string, signal: AbortSignal): Promise<string> {
  for (let failedPolls = 0;;) {
    await sleep(POLL_MS, undefined, { signal });
    const survey = await surveyData(service).catch(() => undefined);
    const error = survey?.nodes.find(({ owned }) => owned)?.owned?.copies.find((copy) => copy.node === node)?.error;
    failedPolls = error ? failedPolls + 1 : 0;
    if (error && failedPolls >= FAILED_POLLS_MIN) return error;
  }
}
