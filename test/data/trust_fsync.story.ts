/** The answers of a program with `trust_fsync` while its follower is frozen. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { canInterceptWrites } from "../../lib/host/sys/file_calls/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import type { InstanceStatus, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { PROXY_METHODS } from "../../lib/service/proxy_protocol/mod.ts";
import { TestCluster, until } from "../harness/mod.ts";

/** A request writes the file of its path. That path says how the write is synced. */
const PROGRAM = `import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        name = self.path[1:] or "health"
        fd = os.open(name, os.O_WRONLY | os.O_CREAT | (os.O_DSYNC if name == "dsync" else 0))
        os.write(fd, b"written")
        if name == "fsync": os.fsync(fd)
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_): pass
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
`;
const SETTINGS = `[cell]
command = ["/usr/bin/python3", "app.py"]
[cell.http]
[cell.data]
copies = 2
open_files = true
trust_fsync = true
`;

test.skipIf(!canInterceptWrites() || lacksTools("python3"))(
  "an answer waits for the follower after a sync or a write with O_DSYNC, and not after another write",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    const ann = cluster.node("ann");
    ann.write("db/app.py", PROGRAM);
    ann.write("db/cell.toml", SETTINGS);
    await ann.ok(["deploy", "db"]);
    const copiesInSync = async (): Promise<OwnedDataStatus["copies"] | undefined> => {
      const { copies } = await ann.json<OwnedDataStatus>(["data", "db", "--json"]);
      return copies[1]?.state === "in sync" ? copies : undefined;
    };
    const copies = await until(copiesInSync, "two copies", MINUTE);
    const owner = cluster.node(copies[0]!.node);
    const follower = cluster.node(copies[1]!.node);
    const { instance } = (await owner.ask<InstanceStatus[]>("instances")).find(({ service }) => service === "db")!;
    const client = createClient(await dialUnix(join(owner.home, "run", `${instance}.sock`)));
    await using cleanup = new AsyncDisposableStack();
    cleanup.defer(() => client.close());
    const write = (name: string): Promise<unknown> => {
      const head = { method: "GET", target: `/${name}`, headers: ["host", "db"], address: "127.0.0.1" };
      return Array.fromAsync(client.stream(PROXY_METHODS.get, [head], { timeoutMs: MINUTE }));
    };
    await write("first");

    follower.freeze();
    cleanup.defer(() => follower.thaw());
    const synced = write("fsync");
    await write("plain");
    await expect(write("dsync")).rejects.toThrow("may not have been copied");
    expect(Bun.peek.status(synced)).toBe("pending");
    follower.thaw();
    await synced;
    expect(readFileSync(join(follower.home, "data/db/fsync"), "utf8")).toBe("written");
  },
  3 * MINUTE,
);
