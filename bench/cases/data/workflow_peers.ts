/** Restate and DBOS with their default durability. Each answers a POST to /hello/greet with a run of three steps. */
import { join } from "node:path";
import { postgresFolder } from "../../../test/data/databases/tools.ts";
import { cachedPeerFolder, type CaseContext, freePort, runTool } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { AS_USER } from "./deploy_postgres.ts";

/** Starts both peers. Resolves to the port of each. */
export async function startWorkflowPeers(context: CaseContext): Promise<{ restate: string; dbos: string }> {
  const folder = cachedPeerFolder(context, "workflows");
  await runTool(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts"], folder);
  return { restate: await startRestate(context, folder), dbos: await startDbos(context, folder) };
}

async function startRestate({ resources }: CaseContext, folder: string): Promise<string> {
  const [ingress, admin, fabric, endpoint] = Array.from({ length: 4 }, () => `127.0.0.1:${freePort()}`) as string[];
  resources.start([join(folder, `node_modules/@restatedev/restate-server-linux-${process.arch}/bin/restate-server`)], {
    cwd: resources.temporaryDirectory(),
    env: {
      RESTATE_DISABLE_TELEMETRY: "true",
      RESTATE_LOG_FILTER: "error",
      RESTATE_LISTEN_MODE: "tcp",
      RESTATE_BIND_ADDRESS: fabric!,
      RESTATE_ADVERTISED_ADDRESS: `http://${fabric}`,
      RESTATE_ADMIN__BIND_ADDRESS: admin!,
      RESTATE_INGRESS__BIND_ADDRESS: ingress!,
    },
  });
  resources.start(["node", join(folder, "restate.mjs"), portOf(endpoint!)], { env: { RESTATE_LOGGING: "ERROR" } });
  await untilPosted("Restate", `http://${admin}/deployments`, { uri: `http://${endpoint}` });
  await untilPosted("Restate's service", `http://${ingress}/hello/greet`, { name: "World" });
  return portOf(ingress!);
}

async function startDbos({ resources }: CaseContext, folder: string): Promise<string> {
  const data = resources.temporaryDirectory();
  const [port, databasePort] = [String(freePort()), String(freePort())];
  const program = (name: string): string[] => [...AS_USER, join(postgresFolder(), name)];
  await runTool([...program("initdb"), "-D", data, "-U", "postgres", "--auth=trust", "--locale=C"], data);
  resources.start([...program("postgres"), "-D", data, "-h", "127.0.0.1", "-p", databasePort, "-k", ""]);
  const isReady = [...program("pg_isready"), "-U", "postgres", "-h", "127.0.0.1", "-p", databasePort];
  await until("PostgreSQL", () => runTool(isReady, data).catch(() => undefined));
  resources.start(["node", join(folder, "dbos.mjs"), port, `postgres://postgres@127.0.0.1:${databasePort}/postgres`]);
  await untilPosted("DBOS", `http://127.0.0.1:${port}/hello/greet`, { name: "World" });
  return port;
}

function untilPosted(what: string, url: string, value: object): Promise<unknown> {
  const request = { method: "POST", headers: { "content-type": "application/json" }, body: JSON.stringify(value) };
  return until(what, () => fetch(url, request).then(({ ok }) => ok || undefined, () => undefined));
}

function portOf(address: string): string {
  return address.split(":")[1]!;
}
