import { join } from "node:path";
import { cachedPeerFolder, type CaseContext, freePort, runTool } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";

/** Starts workerd, which writes each request into one of so many Durable Objects, at random. Resolves to its port. */
export async function startWorkerd(context: CaseContext, objects: number): Promise<string> {
  const folder = cachedPeerFolder(context, "workerd");
  await runTool(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"], folder);
  const program = (await runTool(["node", "-p", 'require("workerd").default'], folder)).trim();
  const port = String(freePort());
  const places = [
    `--socket-addr=http=127.0.0.1:${port}`,
    `--directory-path=disk=${context.resources.temporaryDirectory()}`,
  ];
  context.resources.start([program, "serve", join(folder, "config.capnp"), ...places], {
    env: { OBJECTS: String(objects) },
  });
  const request = { method: "POST", body: '{"name":"World"}' };
  await until("workerd", () => fetch(`http://127.0.0.1:${port}`, request).catch(() => undefined));
  return port;
}
