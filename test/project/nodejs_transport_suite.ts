/**
 * The suites that every transport runs, for links over `node:net`. `nodejs_client.story.ts` bundles this and gives it to Node.
 */
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { dialNodeSocket, nodeSocketLink } from "../../lib/net/mod.ts";
import { describeTransport } from "../../lib/rpc/testing/call_conformance.ts";

describeTransport({
  name: "node:net",
  async connect() {
    const folder = mkdtempSync(join(tmpdir(), "cell-node-"));
    const path = join(folder, "a.sock");
    const listener = createServer().listen(path);
    await once(listener, "listening");
    const [[socket], client] = await Promise.all([once(listener, "connection"), dialNodeSocket(path, process.pid)]);
    listener.close();
    return {
      client,
      server: nodeSocketLink(socket, client.peer),
      dispose: async () => rmSync(folder, { recursive: true }),
    };
  },
});
