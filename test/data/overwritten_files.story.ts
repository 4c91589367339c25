/** Programs with a plain `[cell.data]` overwrite a file that stays open, and map it. */
import { expect, test } from "bun:test";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { MINUTE } from "../../lib/base/mod.ts";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { WRITE_LOGS } from "../../lib/data/watch/mod.ts";
import { canInterceptWrites } from "../../lib/host/sys/file_calls/mod.ts";
import { dialUnix } from "../../lib/net/mod.ts";
import { createClient } from "../../lib/rpc/mod.ts";
import type { InstanceStatus, OwnedDataStatus } from "../../lib/service/agent_api/mod.ts";
import { PROXY_METHODS } from "../../lib/service/proxy_protocol/mod.ts";
import { type ClusterNode, TestCluster, until } from "../harness/mod.ts";

/** A child process serves the requests. It writes each path into the file, or maps and unmaps that. */
const PROGRAM = `import mmap, os, sys
from http.server import BaseHTTPRequestHandler, HTTPServer
if os.fork(): os.wait(); os._exit(1)
file, mapping = open("balance", "r+b", 0), None
class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        global file, mapping
        if self.path == "/map":
            mapping = mmap.mmap(file.fileno(), 0)
            mapping[:3] = b"map"
        elif self.path == "/unmap":
            mapping.close()
            if "tcp" in sys.argv: file.close()
        elif self.path != "/": os.pwrite(file.fileno(), self.path[1:].encode(), 0)
        self.send_response(204)
        self.end_headers()
    def log_message(self, *_): pass
HTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Handler).serve_forever()
`;

const settings = (table: string): string =>
  `[cell]
command = ["/usr/bin/python3", "app.py", "${table}"]
before_release = ["sh", "-c", "printf 100 > balance"]
[cell.${table}]
[cell.data]
copies = 2
`;

/** Sends one request to the service, as a client of its protocol would. */
async function request(owner: ClusterNode, service: string, path: string): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  if (service === "tcp") {
    const forward = owner.start(["forward", service]);
    cleanup.defer(() => forward.signal("SIGINT"));
    await forward.until(() => forward.stdout.endsWith("\n"), "the forwarded port");
    return void await fetch(`http://127.0.0.1${/:\d+/.exec(forward.stdout)![0]}/${path}`);
  }
  const { instance } = (await owner.ask<InstanceStatus[]>("instances")).find((one) => one.service === service)!;
  const client = createClient(await dialUnix(join(owner.home, "run", `${instance}.sock`)));
  cleanup.defer(() => client.close());
  const head = { method: "GET", target: `/${path}`, headers: ["host", service], address: "127.0.0.1" };
  await Array.fromAsync(client.stream(PROXY_METHODS.get, [head], { timeoutMs: MINUTE }));
}

test.skipIf(!canInterceptWrites() || lacksTools("python3"))(
  "the follower has each answered write of a web application, a TCP server and their commands",
  async () => {
    await using cluster = await TestCluster.start({ ann: {}, bob: {} });
    const ann = cluster.node("ann");
    for (const service of ["http", "tcp"]) {
      ann.write(`${service}/app.py`, PROGRAM);
      ann.write(`${service}/cell.toml`, settings(service));
      await ann.ok(["deploy", service]);
      const copies = await until(
        async () => {
          const { copies } = await ann.json<OwnedDataStatus>(["data", service, "--json"]);
          return copies[1]?.state === "in sync" ? copies : undefined;
        },
        "two copies",
        MINUTE,
      );
      const owner = cluster.node(copies[0]!.node);
      const copied = (): string =>
        readFileSync(join(cluster.node(copies[1]!.node).home, "data", service, "balance"), "utf8");
      expect(existsSync(join(owner.home, "data", service, WRITE_LOGS)), "it is intercepted").toBe(service === "tcp");
      expect(copied()).toBe("100");
      for (const amount of ["200", "300", "400"]) {
        await request(owner, service, amount);
        expect(copied()).toBe(amount);
      }
      await ann.ok(["exec", service, "--", "sh", "-c", "printf 500 1<> balance"]);
      expect(copied()).toBe("500");

      await expect(request(owner, service, "map")).rejects.toThrow();
      await expect(ann.ok(["wait", "synced", service, "--timeout", "1s"])).rejects.toThrow("its copies lack balance");
      await request(owner, service, "unmap");
      expect(copied()).toBe("map");
    }
  },
  5 * MINUTE,
);
