import { answerWithin, SECOND } from "../base/mod.ts";
import { ownersOf } from "../host/home/mod.ts";
import { dialUnix } from "../net/mod.ts";
import { createClient } from "../rpc/mod.ts";
import { type ProgramReport, programReportIn } from "../service/proxy_protocol/mod.ts";
import type { WorkerArguments } from "./worker_arguments.ts";

const ANSWER_MS_MAX = 2 * SECOND;

/** The report of an instance of an earlier release on this node; undefined without one. Throws if it cannot be asked. */
export async function predecessorReport({ service, release }: WorkerArguments): Promise<ProgramReport | undefined> {
  const running = ownersOf(service).find((owner) => (owner.release ?? Infinity) < release);
  if (running === undefined) return undefined;
  const client = createClient(await dialUnix(running.socket));
  try {
    return programReportIn(await answerWithin(client.hello(), ANSWER_MS_MAX));
  } finally {
    void client.close();
  }
}
