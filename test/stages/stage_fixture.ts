/** An application that uses every way by which a name could lead from a stage into production. */
import { mkdirSync } from "node:fs";
import { dirname, join } from "node:path";
import type { ClusterNode } from "../harness/mod.ts";

const ORDERS = `import { Database } from "bun:sqlite";
import { context, method } from "cell";
const db = new Database("orders.db");
db.run("CREATE TABLE IF NOT EXISTS rows (text TEXT UNIQUE)");
const insert = (text: string): void => void db.run("INSERT OR IGNORE INTO rows VALUES (?)", [text]);
export const add = (text: string): void => insert(text + " from " + context().caller.service);
export const rows = (): string[] => db.query("SELECT text FROM rows ORDER BY text").values().flat() as string[];
export const token = (): string => process.env.TOKEN ?? "none";
export const nightly = method({ cron: "0 3 29 2 *" }, (): void => insert("nightly"));
export const onPlaced = method({ on: "placed", retries: 0 }, ({ text }: { text: string }): void => {
  if (text === "poison") throw new Error("refused");
  insert("event " + text);
});
`;

const WEB = `import { createConnection } from "node:net";
import { connect, event } from "cell";
import { range, write } from "cell:consensus";
import { add } from "cell:orders";
const placed = event<{ text: string }>("placed");
export async function buy(text: string): Promise<void> {
  await add(text);
  await placed({ text });
  await placed.later({ text }, { after: "1d", key: "reminder" });
  await write({ key: "shop/last", value: text });
}
export async function keys(from: string): Promise<string[]> {
  return (await range({ from })).items.map(({ key, value }) => key + "=" + value);
}
export async function tokenOf(service: string): Promise<string> {
  return String(await (await connect(service)).call("token", []));
}
export function banner(): Promise<string> {
  const socket = createConnection(Number(process.env.DB_PORT), process.env.DB_HOST);
  return new Promise((resolve, reject) => socket.once("error", reject).once("data", (data) => resolve(String(data))));
}
export function runAtEnd(words: string[]): void {
  process.on("SIGTERM", async () => void await child(words, false));
}
export async function child(words: string[], knowsStage: boolean): Promise<string> {
  const options = knowsStage ? {} : { env: { CELL_HOME: process.env.CELL_HOME } };
  const { stdout, stderr } = Bun.spawn(words, { ...options, stderr: "pipe" });
  return (await new Response(stdout).text() + await new Response(stderr).text()).trim();
}
`;

const DB = `import { createServer } from "node:net";
createServer((socket) => socket.on("error", () => {}).end(process.env.BANNER!)).listen(Number(process.env.PORT), process.env.HOST);
`;

const ON_ANN = '[cell.cluster]\nkeep = 1\nwhere = ["node=ann"]\n';

/** Production and the stage pr-17 run on ann. Only the stage's web runs on bob, so that its calls cross the network. */
const FILES = {
  "cell.toml": `[app]
name = "shop"
shared = ["rates"]
[stage.pr-17.web.cluster]
where = ["node=bob"]
[stage.pr-17.db.env]
BANNER = "stage"
`,
  "orders/cell.toml": `${ON_ANN}[cell.access]\nallow = ["web", "cell"]\n`,
  "orders/index.ts": ORDERS,
  "web/cell.toml": `[cell]\nuses = ["db"]\n${ON_ANN}`,
  "web/index.ts": WEB,
  "db/cell.toml": `${ON_ANN}[cell.tcp]\n[cell.env]\nBANNER = "production"\n`,
  "db/index.ts": DB,
  "rates/cell.toml": ON_ANN,
  "rates/index.ts": 'export const token = (): string => "shared";\n',
};

/** Writes the application into the folder `shop`. */
export function writeShop(node: ClusterNode): void {
  for (const [name, text] of Object.entries(FILES)) {
    mkdirSync(dirname(join(node.folder, "shop", name)), { recursive: true });
    node.write(join("shop", name), text);
  }
}
