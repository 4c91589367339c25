import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { cachedPeerFolder, type CaseContext, condaProgram, freePort, runTool } from "../../harness/mod.ts";
import { withDescendants } from "../read_process_costs.ts";
import type { RunningShop, ShopBuild } from "./shop_build.ts";

const SERVICES = ["web", "orders", "billing"];
/** The files of bench/peers/shop that replace the modules of Cell and Bun. */
const ADAPTERS: Readonly<Record<string, string>> = {
  "cell": "cell.mjs",
  "cell:orders": "orders_client.mjs",
  "bun:sqlite": "sqlite.mjs",
};

/** Caddy, the services in Node under pm2, and Litestream with its replica in a folder. `synchronous` is SQLite's pragma. */
export async function startOnNode(
  context: CaseContext,
  shop: ShopBuild,
  synchronous: "FULL" | "NORMAL",
): Promise<RunningShop> {
  const peer = cachedPeerFolder(context, "shop");
  await runTool(["npm", "install", "--prefer-offline", "--no-audit", "--no-fund", "--ignore-scripts"], peer);
  const node = await condaProgram("node", "nodejs=26");
  const cwd = context.resources.temporaryDirectory();
  await bundleServices(peer, shop.folder, cwd);
  await runTool([process.execPath, join(shop.folder, "orders/migrate.ts")], cwd);
  const apps = [
    ...SERVICES.map((name) => ({ name, script: `${name}.mjs`, interpreter: node })),
    { name: "pdf", script: join(shop.folder, "pdf/app.py"), interpreter: "python3" },
  ];
  writeFileSync(join(cwd, "apps.json"), JSON.stringify({ apps }));
  // Without this file, pm2 reports its first start to its makers.
  writeFileSync(join(cwd, "touch"), "");
  const httpsPort = freePort();
  // The children of pm2 outlive a killed daemon. The run's cleanup finds them by this variable.
  const CELL_HOME = context.resources.agentHome();
  const env = { ...environment(shop, cwd), CELL_HOME, HTTPS_PORT: `${httpsPort}`, SYNCHRONOUS: synchronous };
  const commands = [
    [node, join(peer, "pm2.cjs"), "apps.json"],
    [await condaProgram("litestream"), "replicate", "orders.db", `file://${cwd}/replica`],
    [await condaProgram("caddy"), "run", "--config", join(peer, "Caddyfile")],
  ];
  const programs = commands.map((command) => context.resources.start(command, { cwd, env }));
  return {
    httpsPort,
    servingPids(): number[] {
      for (const program of programs) program.assertRunning();
      return withDescendants(programs.map(({ pid }) => pid));
    },
    followerPids: () => [],
  };
}

function environment({ folder, certificate }: ShopBuild, cwd: string): Record<string, string> {
  const pdfPort = `${freePort()}`;
  return {
    ...Object.fromEntries(SERVICES.map((name) => [`${name.toUpperCase()}_PORT`, `${freePort()}`])),
    HOST: "127.0.0.1",
    PORT: pdfPort,
    PDF_HOST: "127.0.0.1",
    PDF_PORT: pdfPort,
    NODE_ENV: "production",
    SESSION_SECRET: crypto.randomUUID(),
    STATIC_ROOT: join(folder, "web/dist"),
    TLS_CHAIN: certificate.chain,
    TLS_KEY: certificate.key,
    PM2_HOME: cwd,
    PM2_DISABLE_VERSION_CHECK: "true",
    XDG_DATA_HOME: cwd,
    XDG_CONFIG_HOME: cwd,
  };
}

/** Bundles the shop's unchanged sources with the adapters. */
async function bundleServices(peer: string, shopFolder: string, outdir: string): Promise<void> {
  await Bun.build({
    entrypoints: SERVICES.map((name) => join(peer, `${name}.mjs`)),
    outdir,
    target: "node",
    naming: "[name].mjs",
    plugins: [{
      name: "adapters",
      setup(build): void {
        build.onResolve({ filter: /^shop\// }, ({ path }) => ({ path: join(shopFolder, path.slice("shop/".length)) }));
        for (const [name, file] of Object.entries(ADAPTERS)) {
          build.onResolve({ filter: new RegExp(`^${name}$`) }, () => ({ path: join(peer, file) }));
        }
      },
    }],
  });
}
