import { answerWithin, SECOND, toCellError } from "../../base/mod.ts";
import { ownersOf } from "../../host/home/mod.ts";
import { dialUnix } from "../../net/mod.ts";
import { dataSettings, type Package, programSettings } from "../../package/mod.ts";
import { createClient } from "../../rpc/mod.ts";
import { programReportIn } from "../../service/proxy_protocol/mod.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

const ANSWER_MS_MAX = 2 * SECOND;

/**
 * Whether a new release with `[cell.data]` is given up early if it keeps answering its health check with 404 or 500.
 * That needs an earlier release to return to, which started without such answers. Call it while that release still runs.
 */
export async function givesUpEarly(
  { service, release }: WorkerArguments,
  { manifest }: Package,
  note: (line: string) => void,
): Promise<boolean> {
  if (dataSettings(manifest) === undefined || programSettings(manifest).http === undefined) return false;
  if (manifest.settings?.["cell.start_timeout"] !== undefined || dataSettings(manifest)!.openFiles) return false;
  // An image may answer with errors while it upgrades its volumes, and the old image may refuse half upgraded ones.
  if (programSettings(manifest).image?.volumes.length) return false;
  try {
    const running = ownersOf(service).find((owner) => (owner.release ?? Infinity) < release);
    return running !== undefined && await hadCleanStart(running.socket);
  } catch (error) {
    note(`it gets its whole start_timeout, because the running release does not answer: ${toCellError(error).message}`);
    return false;
  }
}

async function hadCleanStart(socket: string): Promise<boolean> {
  const client = createClient(await dialUnix(socket));
  try {
    return programReportIn(await answerWithin(client.hello(), ANSWER_MS_MAX)).hadCleanStart === true;
  } finally {
    void client.close();
  }
}
