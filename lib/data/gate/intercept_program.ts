import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { dataDirectory, PermitFile } from "../../host/home/mod.ts";
import { setOutputHold } from "../../rpc/mod.ts";
import type { Interceptor, InterceptorPorts } from "../intercept/mod.ts";
import { WRITE_LOGS } from "../watch/mod.ts";
import { AgentConnection } from "./agent_connection.ts";
import type { OutputGate } from "./output_gate.ts";
import { TrustingGate } from "./trusting_gate.ts";

/** The process whose programs are to be intercepted. */
export interface InterceptOptions extends Pick<InterceptorPorts, "launcher" | "log"> {
  readonly service: string;
  readonly fence: number;
}

/** The worker whose program is to be intercepted. */
export interface InterceptWorkerOptions extends InterceptOptions {
  /** See `TrustingGate`. */
  readonly trustsFsync: boolean;
  hasLease(): boolean;
}

/** See `Interceptor.isSupported`. */
export async function canIntercept({ launcher }: InterceptOptions): Promise<boolean> {
  return (await import("../intercept/mod.ts")).Interceptor.isSupported(launcher);
}

/**
 * Returns the interceptor of a worker that `isIntercepted`, whose program must not run yet. The folder `WRITE_LOGS` tells the
 * capture and the tasks how the running release writes, which may differ from the newest release.
 */
export async function interceptWorker(
  options: InterceptWorkerOptions,
  gate: OutputGate,
  isIntercepted: boolean,
): Promise<Interceptor | undefined> {
  const { trustsFsync, hasLease } = options;
  const folder = dataDirectory(options.service);
  if (!isIntercepted) return void rmSync(join(folder, WRITE_LOGS), { recursive: true, force: true });
  const { removePidFiles, SynchronousWrites } = await import("../intercept/mod.ts");
  for (const path of removePidFiles(folder)) options.log(`removed ${path}, which an earlier process has left`);
  const writes = trustsFsync ? new SynchronousWrites() : undefined;
  const interceptor = await intercept(options, {
    durable: () => gate.arrived(),
    onMapping: () => gate.onMapping(),
    synchronousWrites: writes,
  });
  if (writes === undefined) gate.onOutput = (): void => interceptor.onOutput();
  else setOutputHold(new TrustingGate(gate, { hasSynchronousWrite: () => writes.hasNew(), hasLease }));
  return interceptor;
}

/** Returns the interceptor for `cell exec` or `before_release`, with `hasOpenFiles` or if the last worker here had one. */
export async function interceptTask(
  options: InterceptOptions,
  hasOpenFiles: boolean,
): Promise<Interceptor | undefined> {
  const { service, fence } = options;
  const isWorkerIntercepted = existsSync(join(dataDirectory(service), WRITE_LOGS));
  if (!isWorkerIntercepted && !(hasOpenFiles && await canIntercept(options))) return undefined;
  const agent = new AgentConnection(service);
  return await intercept(options, { durable: async () => void await agent.call("syncData", [service, fence]) });
}

async function intercept(
  { service, fence, launcher, log }: InterceptOptions,
  ports: Pick<InterceptorPorts, "durable" | "onMapping" | "synchronousWrites">,
): Promise<Interceptor> {
  const { Interceptor } = await import("../intercept/mod.ts");
  return new Interceptor({
    ...ports,
    folder: dataDirectory(service),
    launcher,
    // The program's own sync is all that a sole copy needs.
    durable: () => PermitFile.isSoleCopy(service, fence) ? Promise.resolve() : ports.durable(),
    log,
    exit: () => process.exit(1),
  });
}
