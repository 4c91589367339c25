import { once } from "node:events";
import { Worker } from "node:worker_threads";
import type { EventSnapshot } from "./snapshot_thread.ts";

/** Writes the database `source` as of one moment to the file `copy`. Throws what SQLite throws. */
export async function snapshotEvents(source: string, copy: string): Promise<EventSnapshot> {
  const { url } = await import("./snapshot_thread.ts");
  const [snapshot] = await once(new Worker(new URL(url), { workerData: { source, copy } }), "message");
  return snapshot;
}
