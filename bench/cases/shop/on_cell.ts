import { appendFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { PUBLIC_OPTIONS } from "../../../test/gateway/public/public_setup.ts";
import { processesOf } from "../../../test/harness/mod.ts";
import { type CaseContext, freePort } from "../../harness/mod.ts";
import { DataCluster } from "../data/data_cluster.ts";
import { withDescendants } from "../read_process_costs.ts";
import { HOST, type RunningShop, type ShopBuild } from "./shop_build.ts";

/** One node runs all services and a public gateway. A second node only keeps a copy of the data. */
export async function startOnCell(context: CaseContext, { folder, certificate }: ShopBuild): Promise<RunningShop> {
  const { resources, binary } = context;
  const cluster = await DataCluster.start(context, 1);
  const serving = cluster.homes[0]!;
  const httpsPort = freePort();
  const listeners = [`--http=${freePort()}`, "--consul=false", "--dns=false", ...PUBLIC_OPTIONS];
  resources.start([binary, "gateway", ...listeners, `--public-https=127.0.0.1:${httpsPort}`], {
    env: { CELL_HOME: serving.home },
  });
  const secret = join(resources.temporaryDirectory(), "secret");
  writeFileSync(secret, `SESSION_SECRET=${crypto.randomUUID()}\n`);
  await serving.cell("secret", "set", "web", "--new", "--env-file", secret);
  await serving.cell("domains", "cert", HOST, certificate.chain, certificate.key);
  const placement = `\n[cell.cluster]\nkeep = 1\nwhere = ["node=${cluster.names.get(serving)}"]\n`;
  for (const service of ["web", "pdf"]) appendFileSync(join(folder, service, "cell.toml"), placement);
  await serving.cell("deploy", folder);
  await cluster.addNode();
  for (const service of ["orders", "billing"]) await cluster.untilInSync(service);
  return {
    httpsPort,
    servingPids: () => withDescendants(processesOf(serving.home)),
    followerPids: () => withDescendants(processesOf(cluster.homes[1]!.home)),
  };
}
