/** The planned events of the year. No request may fail during any of them. */
import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../lib/base/sim/mod.ts";
import { until } from "../harness/mod.ts";
import { debianImage } from "../images/kit/mod.ts";
import type { Site } from "./application.ts";
import { TICKETS_PACKAGES } from "./examples.ts";
import { FIRST_PASSWORD, type Production } from "./production.ts";
import { SCANS_PASSWORD } from "./tickets.ts";
import { PUBLIC_PORT } from "./year_stage.ts";

/** A mistake that a deploy has to refuse or undo: in a file, `right` becomes `wrong`. */
export interface Mistake {
  readonly folder: string;
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
}

/** A service that throws while it loads, a failing migration, three programs that exit at once, and two that are never healthy. */
export const MISTAKES: readonly Mistake[] = [
  { folder: "shop", file: "web/server.ts", right: "export default", wrong: 'JSON.parse("{");\nexport default' },
  { folder: "shop", file: "orders/migrate.ts", right: "\n];", wrong: '\n"ALTER TABLE nothing ADD COLUMN x;"\n];' },
  { folder: "node-red", file: "settings.js", right: "module.exports = {", wrong: "module.exports = {{" },
  { folder: "datasette", file: "cell.toml", right: "--metadata", wrong: "--meta-data" },
  { folder: "datasette", file: "cell.toml", right: "[cell.http]", wrong: '[cell.http]\nhealth = "/healthz"' },
  { folder: "tickets", file: "web/app.py", right: "import json", wrong: "import jsno" },
  { folder: "pocketbase", file: "cell.toml", right: "/api/health", wrong: "/api/healthz" },
];

/** Imports the Compose project, publishes it, and deploys it beside the shop. */
export async function importTickets(production: Production): Promise<void> {
  const { stage, tickets, scans } = production;
  const path = (file: string): string => production.path(join("tickets", file));
  cpSync(join(import.meta.dir, "tickets"), path("."), { recursive: true });
  cpSync(TICKETS_PACKAGES, path("web/vendor"), { recursive: true });
  await stage.type(["cell import tickets"]);
  appendFileSync(path("cell.toml"), "prefix = true\n");
  replaceIn(path("cells/web/cell.toml"), "[cell.http]", `[cell.http]\nhosts = ["${tickets.host}"]`);
  appendFileSync(path("cells/web/cell.toml"), '[cell.cluster]\nkeep = "every-node"\n');
  appendFileSync(path("cells/scans/cell.toml"), `[cell.ports]\n${PUBLIC_PORT} = 6379\n`);
  await production.setSecret(`${scans.service} SCANS_PASSWORD --new`, SCANS_PASSWORD);
  // The stage has no Docker Hub.
  replaceIn(path("cells/web/cell.toml"), "python:3.11", `oci:${debianImage("python")}`);
  replaceIn(path("cells/orders/cell.toml"), "postgres:15", `oci:${debianImage("postgres")}`);
  replaceIn(path("cells/scans/cell.toml"), "redis:7", `oci:${debianImage("redis")}`);
  await stage.cell("deploy ./tickets");
  await stage.untilRedundant([tickets.service, scans.service]);
  production.startClients([tickets, scans]);
}

/** Changes the script of the shop's page, so that Vite gives it a new name. */
export async function deployFrontEnd(production: Production): Promise<void> {
  const { scripts } = production.shop;
  const { size } = scripts;
  appendFileSync(production.path("shop/web/page/main.ts"), `console.log(${size});\n`);
  await production.stage.cell("deploy ./shop");
  await until(() => scripts.size > size, "the visitor to get the new script");
}

/** Changes one source file of an application, and deploys it. */
export async function deploy(production: Production, { folder, sources }: Site, random: Random): Promise<void> {
  const [file, comment] = random.pick(Object.entries(sources));
  // A bundle has no comments, so TypeScript needs a statement.
  const mark = `"${random.integer(0, 1e9)}"`;
  appendFileSync(
    production.path(join(folder, file)),
    file.endsWith(".ts") ? `process.title = ${mark};\n` : `${comment} ${mark}\n`,
  );
  await production.stage.cell(`deploy ./${folder}`);
}

/** Deploys a mistake, and then corrects the file on the laptop. */
export async function deployMistake(production: Production, { folder, file, right, wrong }: Mistake): Promise<void> {
  const { laptop, vps } = production.stage;
  const path = production.path(join(folder, file));
  const before = replaceIn(path, right, wrong);
  const { exit, stderr } = await laptop.run(`cell deploy ./${folder} --remote root@${vps.hostname}`);
  if (exit !== 1) production.faults.push(`a deploy with a broken ${folder}/${file} exited with ${exit}:\n${stderr}`);
  writeFileSync(path, before);
}

/** Adds a column and an index to the shop's busiest table. */
export async function migrate(production: Production): Promise<void> {
  const step = '"ALTER TABLE orders ADD COLUMN note TEXT; CREATE INDEX ordersByNote ON orders (note);",';
  replaceIn(production.path("shop/orders/migrate.ts"), "\n];", `\n${step}\n];`);
  const { laptop, vps } = production.stage;
  await production.stage.cell("deploy ./shop");
  await laptop.type(`cell exec orders --remote root@${vps.hostname} -- sqlite3 orders.db .indexes`, [
    "...ordersByNote...",
  ]);
}

/** Changes the password of Node-RED's administrator. */
export async function changePassword(production: Production): Promise<void> {
  const { nodeRed, faults } = production;
  await production.setPassword("summer");
  if (await nodeRed.logIn(FIRST_PASSWORD)) faults.push("the old password is still valid");
  if (!await nodeRed.logIn("summer")) faults.push("the new password is not valid");
}

/** Renews a certificate before it is due. The others are renewed when they are due, during other events. */
export async function renew({ stage }: Production, { host }: Site): Promise<void> {
  const { front } = stage.authority;
  // The command places no order if one is already under way.
  const issued = front.certificates(host);
  await stage.cell(`domains renew ${host}`);
  await until(() => front.certificates(host) > issued, `a new certificate for ${host}`);
}

/** Installs another build on the laptop, and upgrades the cluster to it. */
export async function upgrade({ stage }: Production, binary: string): Promise<void> {
  stage.installOnLaptop(binary);
  await stage.laptop.type(
    `cell upgrade --remote root@${stage.vps.hostname}`,
    stage.running.map(({ hostname }) => `${hostname}...upgraded...`),
  );
}

/** Returns the file's earlier text. */
function replaceIn(path: string, text: string, replacement: string): string {
  const before = readFileSync(path, "utf8");
  if (!before.includes(text)) throw new Error(`${path} does not contain ${text}`);
  writeFileSync(path, before.replace(text, replacement));
  return before;
}
