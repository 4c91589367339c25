/** The planned events of the year. No request may fail during any of them. */
import { appendFileSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Random } from "../../lib/base/sim/mod.ts";
import { until } from "../harness/mod.ts";
import { otherBuild } from "../upgrade/binaries.ts";
import type { Application } from "./applications.ts";
import { FIRST_PASSWORD, type Production } from "./production.ts";

/** A mistake that a deploy has to refuse or undo: in a file, `right` becomes `wrong`. */
export interface Mistake {
  readonly folder: string;
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
}

/** A service that throws while it loads, a failing migration, two programs that exit at once, and one that is never healthy. */
export const MISTAKES: readonly Mistake[] = [
  { folder: "shop", file: "web/server.ts", right: "export default", wrong: 'JSON.parse("{");\nexport default' },
  { folder: "shop", file: "orders/migrate.ts", right: "\n];", wrong: '\n"ALTER TABLE nothing ADD COLUMN x;"\n];' },
  { folder: "node-red", file: "settings.js", right: "module.exports = {", wrong: "module.exports = {{" },
  { folder: "datasette", file: "cell.toml", right: "--metadata", wrong: "--meta-data" },
  { folder: "pocketbase", file: "cell.toml", right: "/api/health", wrong: "/api/healthz" },
];

/** Changes one source file of an application, and deploys it. */
export async function deploy(production: Production, { folder, sources }: Application, random: Random): Promise<void> {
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
export async function renew({ stage }: Production, { host }: Application): Promise<void> {
  const { front } = stage.authority;
  const [orders, issued] = [front.orders(host), front.serials.length];
  await stage.cell(`domains renew ${host}`);
  await until(() => front.orders(host) > orders && front.serials.length > issued, `a new certificate for ${host}`);
}

/** Installs another build on the laptop, and upgrades the cluster to it. */
export async function upgrade({ stage }: Production): Promise<void> {
  const link = join(stage.laptop.bin, "cell");
  rmSync(link);
  symlinkSync(otherBuild(stage.laptop.folder, 1), link);
  await stage.laptop.type(
    `cell upgrade --remote root@${stage.vps.hostname}`,
    stage.running.map(({ hostname }) => `${hostname}...upgraded...`),
  );
}

/** Moves the owner of an application's data to a node, unless it is there. */
export async function moveTo({ stage }: Production, { service }: Application, node: string): Promise<void> {
  const { stdout } = await stage.laptop.run(`cell data ${service} --remote root@${stage.vps.hostname}`);
  const [, owner] = /^(\S+) +owner/m.exec(stdout) ?? [];
  if (owner !== node) await stage.cell(`move ${service} ${owner} ${node}`);
}

/** Returns the file's earlier text. */
function replaceIn(path: string, text: string, replacement: string): string {
  const before = readFileSync(path, "utf8");
  if (!before.includes(text)) throw new Error(`${path} does not contain ${text}`);
  writeFileSync(path, before.replace(text, replacement));
  return before;
}
