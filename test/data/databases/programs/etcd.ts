import { expect } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { TOOLS } from "../tools.ts";
import type { Database } from "./database.ts";

const PROGRAMS = `${TOOLS.debian}/usr/bin`;
const OPTIONS = "--data-dir db --snapshot-count 20 --max-snapshots 2 --heartbeat-interval 20 --election-timeout 100 " +
  "--listen-peer-urls http://127.0.0.1:0";

interface Answer {
  readonly header: { readonly revision: string };
  readonly kvs?: readonly { readonly value: string; readonly version: string }[];
}

/**
 * One member of etcd that takes a snapshot every 20 writes. The version of the key `sum` counts the transactions.
 * It needs 3.4.21 or later: an older single member answers before it has synced its log (etcd-io/etcd#14370).
 */
export const etcd: Database = {
  command: (port) => [
    `${PROGRAMS}/etcd`,
    ...OPTIONS.split(" "),
    ...["listen", "advertise"].map((kind) => `--${kind}-client-urls=http://127.0.0.1:${port}`),
  ],
  signal: "SIGURG",
  async connect(port) {
    const url = `http://127.0.0.1:${port}`;
    const ask = async (path: string, body: object): Promise<Answer> => {
      const answer = await fetch(`${url}/v3/${path}`, { method: "POST", body: JSON.stringify(body) });
      if (!answer.ok) throw new Error(`${path}: ${await answer.text()}`);
      return await answer.json() as Answer;
    };
    const put = (key: string, value: string): object => ({ requestPut: { key: btoa(key), value: btoa(value) } });
    const readSum = (): Promise<Answer> => ask("kv/range", { key: btoa("sum") });
    await readSum();
    return {
      add: (id) => ask("kv/txn", { success: [put(`id/${id}`, String(id)), put("sum", "x".repeat(1000))] }),
      chores: [
        async () => {
          // Each defragmentation lets only one waiting write pass, so several in a row would time the others out.
          await ask("kv/txn", { success: [put("chore", "")] });
          await ask("maintenance/defragment", {});
        },
        async () => {
          const { header } = await ask("kv/txn", { success: [put("chore", "")] });
          await ask("kv/compaction", { revision: header.revision, physical: true });
        },
      ],
      async read(folder) {
        // `snapshot status` runs bbolt's check of all pages.
        const snapshot = join(folder, "../snapshot");
        const etcdctl = `${PROGRAMS}/etcdctl`;
        await Bun.$`${etcdctl} --endpoints ${url} snapshot save ${snapshot}`.quiet();
        expect(await Bun.$`${etcdctl} snapshot status ${snapshot}`.text()).not.toBe("");
        rmSync(snapshot);
        const { kvs = [] } = await ask("kv/range", { key: btoa("id/"), rangeEnd: btoa("id0") });
        return {
          ids: kvs.map(({ value }) => Number(atob(value))),
          sum: Number((await readSum()).kvs?.[0]?.version ?? 0),
        };
      },
    };
  },
};
