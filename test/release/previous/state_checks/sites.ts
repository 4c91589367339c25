import { expect } from "bun:test";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { type ClusterNode, until } from "../../../harness/mod.ts";
import type { StoredThing } from "./check_interface.ts";

const HOST = "pages.internal";
const API = 'export default { fetch: (): Response => new Response("from the handler") };';

async function untilPage(node: ClusterNode, path: string, text: string): Promise<void> {
  const { http } = await node.call<{ http: string }>("gateway", "status");
  let found = "";
  await until(async () => {
    const response = await fetch(`http://${http}${path}`, { headers: { host: HOST }, keepalive: false });
    return (found = await response.text()) === text;
  }, () => `"${text}" at ${path}, not "${found}"`);
}

/** The records of sites, and the packages with their files. */
export const sites: StoredThing = {
  title: "a host has its files and the handler of its path, and rolls back to its earlier files",
  async make(node) {
    node.write("pages/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\n`);
    for (const text of ["first", "second"]) {
      node.write("pages/index.html", text);
      await node.ok(["deploy", "./pages", "--observe", "0"]);
    }
    rmSync(join(node.folder, "pages"), { recursive: true });
    node.write("api/cell.toml", `[cell.http]\nhosts = ["${HOST}"]\npath = "/api"\n`);
    node.write("api/index.ts", API);
    await node.ok(["deploy", "./api"]);
    await untilPage(node, "/", "second");

    return async () => {
      await untilPage(node, "/", "second");
      await untilPage(node, "/api/", "from the handler");
      const rival = await node.cell(["deploy", "./api", "--name", "rival"]);
      expect(rival).toMatchObject({ exit: 1, stderr: expect.stringContaining(HOST) });
      await node.ok(["rollback", "pages"]);
      await untilPage(node, "/", "first");
    };
  },
};
