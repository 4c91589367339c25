import { join } from "node:path";
import { answerWithin, DRAIN_GRACE_MS, MS } from "../../base/mod.ts";
import { dataDirectory, EVENTS_FILE, PermitFile } from "../../host/home/mod.ts";
import { setOutputHold } from "../../rpc/mod.ts";
import type { EventParty, PublishOutcome, WriteCoverage } from "../../service/agent_api/mod.ts";
import { type DataOwner, setDataOwner } from "../../service/process/mod.ts";
import { sendEventsThrough } from "../../service/publishing/mod.ts";
import { SyncDeferrer } from "../deferral/mod.ts";
import type { Interceptor } from "../intercept/mod.ts";
import { MappingWatch, WriteWatch } from "../watch/mod.ts";
import { AgentConnection } from "./agent_connection.ts";
import { DelayedJournal, type DelayedPorts } from "./delayed_journal.ts";
import { EventJournal, type JournalPorts } from "./event_journal.ts";
import { canIntercept, interceptWorker, type InterceptWorkerOptions } from "./intercept_program.ts";
import { withLastParties } from "./late_outcomes.ts";
import { OutputGate } from "./output_gate.ts";
import { WorkerDiskSync } from "./worker_disk_sync.ts";
import { WriteConfirmer } from "./write_confirmer.ts";

/**
 * The time limit for deleting handled events from the journal when a worker shuts down. That only avoids redeliveries,
 * so an absent agent must not delay the shutdown.
 */
const LAST_SWEEP_MS_MAX = 200 * MS;
/** How long a worker that shuts down waits for the agent to store its events. The next worker sends the rest. */
const FLUSH_MS_MAX = DRAIN_GRACE_MS;

/** The options of `installGate`. */
export interface GateOptions extends InterceptWorkerOptions {
  /** The patterns of `[cell.data] exclude`. */
  readonly exclude: readonly string[];
  /** See `DataSettings.openFiles`. The program is intercepted only if this machine can. */
  readonly hasOpenFiles: boolean;
  /** Whether the service's code runs in this process, and not in a program that it starts. */
  readonly runsOwnCode: boolean;
}

/** The result of `installGate`. */
export interface InstalledGate {
  /** Defined if the writes are intercepted. The service's program must be started through it. */
  readonly interceptor: Interceptor | undefined;
  /** Waits for the outputs that are still held. Call it at the end of the drain. */
  drain(): Promise<void>;
}

/**
 * Installs the output gate, which holds this worker's output until its earlier writes are replicated. Await it before
 * any service code runs.
 */
export async function installGate(options: GateOptions): Promise<InstalledGate> {
  const { service, fence, exclude, hasOpenFiles, runsOwnCode, hasLease, log } = options;
  const isIntercepted = hasOpenFiles && await canIntercept(options);
  if (hasOpenFiles && !isIntercepted) {
    log("warn: this machine cannot intercept writes, so a file that changes in place is read whole before each answer");
  }
  const folder = dataDirectory(service);
  const watch = new WriteWatch(folder, exclude, isIntercepted);
  // The interceptor learns of each mapping, so answers need not look at all processes.
  const mappings = isIntercepted ? undefined : new MappingWatch();
  const deferrer = runsOwnCode && !isIntercepted
    ? new SyncDeferrer({ service, folder, exclude, log, exit: () => process.exit(1) })
    : undefined;
  const { gate, journals } = await install({ service, fence, folder }, { watch, mappings, deferrer }, hasLease, log);
  for (const journal of journals) journal.resume();
  const drain = async (): Promise<void> => {
    await gate.released();
    const flushed = await answerWithin(Promise.all(journals.map((journal) => journal.flush())), FLUSH_MS_MAX);
    if (!flushed) log("warn: the agent has not stored all events in time. The service's next start publishes the rest");
    await answerWithin(Promise.allSettled(journals.map((journal) => journal.sweep())), LAST_SWEEP_MS_MAX);
  };
  return { drain, interceptor: await interceptWorker(options, gate, isIntercepted) };
}

/**
 * Installs the gate in an additional thread. It does not watch the folder, because a terminated thread would leak its
 * inotify instance. So every output waits for a sync, which fails without the lease.
 */
export async function installThreadGate(owner: DataOwner): Promise<void> {
  await install(owner, {}, () => true, console.error);
}

/** The parts that the gate of an additional thread lacks. */
interface MainThreadParts {
  readonly watch?: WriteWatch;
  readonly mappings?: MappingWatch | undefined;
  readonly deferrer?: SyncDeferrer | undefined;
}

async function install(
  owner: DataOwner,
  { watch, mappings, deferrer }: MainThreadParts,
  hasLease: () => boolean,
  log: (line: string) => void,
): Promise<{ gate: OutputGate; journals: [EventJournal, DelayedJournal] }> {
  const { service, fence, folder } = owner;
  const agent = new AgentConnection(service);
  const isSoleCopy = (): boolean => PermitFile.isSoleCopy(service, fence);
  const confirmer = new WriteConfirmer({
    agent: {
      sync: () => agent.call("confirmWrites", [service, fence]) as Promise<WriteCoverage>,
      syncBlocking: (timeoutMs) => agent.callSync("confirmWrites", [service, fence], timeoutMs) as WriteCoverage,
    },
    disk: new WorkerDiskSync(folder, watch),
    isSoleCopy,
  });
  const gate: OutputGate = new OutputGate(service, {
    hasChanged: () => {
      if (mappings?.hasNewMapping()) gate.onMapping();
      return watch?.hasChanged() ?? true;
    },
    unsyncedPaths: () => watch?.unsynced.list(),
    hasLease,
    isSoleCopy,
    sync: async () => {
      if (watch !== undefined) void deferrer?.onRound(watch.takeJournalCommits());
      const onSynced = watch?.unsynced.beginSync();
      const coverage = await confirmer.sync();
      onSynced?.();
      return coverage;
    },
    syncBlocking: () => {
      const onSynced = watch?.unsynced.beginSync();
      const coverage = confirmer.syncBlocking();
      onSynced?.();
      return coverage;
    },
  });
  const ports: JournalPorts & DelayedPorts = {
    durable: () => gate.durable(),
    unlessLate: (request) => confirmer.unlessLate(request),
    publishEvents: (events) => agent.call("publishEvents", [events]) as Promise<PublishOutcome[]>,
    // An additional thread may be terminated before it can send an event again, so it waits for the agent's disk.
    queuedHandlers: async (ids) => watch === undefined ? [] : await agent.call("queuedHandlers", [ids]) as string[][],
    waitingEvents: (ids) => agent.call("waitingEvents", [ids]) as Promise<string[]>,
    delayEvents: (events) => agent.call("delayEvents", [events]) as Promise<PublishOutcome[]>,
    droppedEvents: () => agent.call("droppedEvents", []) as Promise<string[]>,
    log,
  };
  const journal = new EventJournal(join(folder, EVENTS_FILE), ports);
  const delayed = new DelayedJournal(join(folder, EVENTS_FILE), ports);
  setDataOwner(owner);
  setOutputHold(gate);
  sendEventsThrough({
    publishEvents: (events) => journal.publish(events),
    delayEvents: (events) => delayed.publish(events),
    eventParties: withLastParties((event) =>
      confirmer.unlessLate(() => agent.call("eventParties", [event]) as Promise<EventParty[]>)
    ),
  });
  await confirmer.unlessLate(() => agent.connect());
  return { gate, journals: [journal, delayed] };
}
