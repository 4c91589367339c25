import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { listenUnix } from "../../net/mod.ts";
import { createServer } from "../../rpc/mod.ts";
import { PROCESS_SCHEMA } from "../agent_api/mod.ts";
import { WorkerRuns } from "./worker_runs.ts";

const RUN = {
  workflow: "order",
  key: "a",
  state: "done",
  startedAtMs: 1,
  endedAtMs: 2,
  dueAtMs: null,
  step: null,
  error: null,
} as const;

test("a worker's answer has to have the declared type, and is cut to the limit", async () => {
  await using cleanup = new AsyncDisposableStack();
  const folder = cleanup.adopt(mkdtempSync(join(tmpdir(), "cell-runs-")), (path) => rmSync(path, { recursive: true }));
  let answer: unknown;
  const server = createServer({
    schema: { ...PROCESS_SCHEMA, methods: {} },
    handlers: {},
    instance: "orders",
    manage: () => answer,
    originOf: () => ({ isSandboxed: false }) as never,
  });
  const socket = join(folder, "worker.sock");
  cleanup.adopt(await listenUnix(socket, { onLink: (link) => server.accept(link) }), (listener) => listener.close());
  const runs = new WorkerRuns("orders", socket);

  answer = [RUN, RUN, RUN];
  expect(await runs.list({}, 2)).toEqual([RUN, RUN]);
  for (answer of [null, "runs", [{ ...RUN, state: "lost" }], [{ ...RUN, key: 5 }], { failed: 1 }]) {
    for (
      const ask of [() => runs.list({}, 2), () => runs.summary(), () => runs.retry({}), () => runs.misfits({}, false)]
    ) {
      expect(await ask().catch((error: unknown) => error)).toMatchObject({ code: "INTERNAL" });
    }
  }
});
