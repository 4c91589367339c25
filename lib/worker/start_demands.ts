/** The demands on the start of a new release that follow from how the running one has behaved. */
import { answerWithin, SECOND, toCellError } from "../base/mod.ts";
import { ownersOf } from "../host/home/mod.ts";
import { dialUnix } from "../net/mod.ts";
import { dataSettings, type Package, programSettings } from "../package/mod.ts";
import { createClient } from "../rpc/mod.ts";
import { type ProgramReport, programReportIn } from "../service/proxy_protocol/mod.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

const ANSWER_MS_MAX = 2 * SECOND;

/**
 * Whether a new release with `[cell.data]` is given up early if it keeps answering its health check with 404 or 500.
 * That needs an earlier release to return to, which started without such answers. Call it while that release still runs.
 */
export async function givesUpEarly(
  worker: WorkerArguments,
  { manifest }: Package,
  note: (line: string) => void,
): Promise<boolean> {
  if (dataSettings(manifest) === undefined || programSettings(manifest).http === undefined) return false;
  if (manifest.settings?.["cell.start_timeout"] !== undefined || dataSettings(manifest)!.openFiles) return false;
  // An image may answer with errors while it upgrades its volumes, and the old image may refuse half upgraded ones.
  if (programSettings(manifest).image?.volumes.length) return false;
  try {
    return (await predecessorReport(worker))?.hadCleanStart === true;
  } catch (error) {
    note(`it gets its whole start_timeout, because the running release does not answer: ${toCellError(error).message}`);
    return false;
  }
}

/** Whether a new release of an image has to listen at some port, because peers reach the running one. Call it while that runs. */
export async function mustListen(
  worker: WorkerArguments,
  { manifest }: Package,
  note: (line: string) => void,
): Promise<boolean> {
  if (programSettings(manifest).peers === undefined) return false;
  const report = await predecessorReport(worker).catch((error: unknown) => {
    note(
      `it counts as ready without a port, because the running release does not answer: ${toCellError(error).message}`,
    );
  });
  return report?.servesPeers === true;
}

/** The report of an instance of an earlier release on this node; undefined without one. Throws if it cannot be asked. */
async function predecessorReport({ service, release }: WorkerArguments): Promise<ProgramReport | undefined> {
  const running = ownersOf(service).find((owner) => (owner.release ?? Infinity) < release);
  if (running === undefined) return undefined;
  const client = createClient(await dialUnix(running.socket));
  try {
    return programReportIn(await answerWithin(client.hello(), ANSWER_MS_MAX));
  } finally {
    void client.close();
  }
}
