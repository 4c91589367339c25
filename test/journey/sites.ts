/** The projects of `new_user.story.ts`. Each is a site that stores a key at `/cgi-bin/add?KEY`, and lists all at `/cgi-bin/list`. */
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { busyboxImage, type TestRegistry } from "../images/kit/mod.ts";
import { IMAGES_FOLDER, useStandIn } from "../import/add/images.ts";
import type { Application } from "../year/application.ts";
import type { YearStage } from "../year/year_stage.ts";

/** The folder of the VPS that the Compose application shows. */
export const PHOTOS = "/var/lib/photos";

const NOTES = `import { Database } from "bun:sqlite";
const db = new Database("keys.db");
db.run("PRAGMA journal_mode = WAL; CREATE TABLE IF NOT EXISTS keys (key TEXT)");
export default {
  fetch(request: Request): Response {
    const { pathname, search } = new URL(request.url);
    if (pathname === "/secret") return new Response(process.env.TOKEN);
    if (search === "") return new Response(db.query("SELECT key FROM keys").values().join("\\n"));
    db.run("INSERT INTO keys VALUES (?)", [search.slice(1)]);
    return new Response("stored");
  },
};
`;

const SHOP = `import { sql } from "bun";
await sql\`CREATE TABLE IF NOT EXISTS keys (key TEXT)\`;
Bun.serve({
  hostname: process.env.HOST,
  port: process.env.PORT,
  async fetch(request) {
    const { search } = new URL(request.url);
    if (search === "") return new Response((await sql\`SELECT key FROM keys\`.values()).join("\\n"));
    await sql\`INSERT INTO keys VALUES (\${search.slice(1)})\`;
    return new Response("stored");
  },
});
`;

/** The scripts of the Compose application, which reach Redis by its name in the Compose file. */
const SCRIPTS = {
  add: `printf 'SADD keys %s\\r\\nQUIT\\r\\n' "$QUERY_STRING" | nc db 6379 | grep -q '^:1' && echo stored`,
  list: `printf 'SMEMBERS keys\\r\\nQUIT\\r\\n' | nc db 6379`,
};

/** A site as its visitors see it. */
export class KeySite implements Application {
  readonly host: string;

  constructor(private readonly stage: YearStage, name: string, readonly service: string) {
    this.host = `${name}.example.com`;
  }

  async write(): Promise<string> {
    const key = crypto.randomUUID();
    const answer = await this.get(`/cgi-bin/add?${key}`);
    if (answer.trim() !== "stored") throw new Error(`${this.host} has not stored the key: ${answer}`);
    return key;
  }

  async shows(key: string): Promise<boolean> {
    return (await this.storedKeys()).includes(key);
  }

  async storedKeys(): Promise<string[]> {
    const text = await this.get("/cgi-bin/list");
    if (text === "") throw new Error(`${this.host} lists nothing`);
    return text.split(/\s+/);
  }

  /** Throws for an error status. */
  async get(path: string): Promise<string> {
    const response = await this.stage.request(`https://${this.host}${path}`, { method: "GET" });
    const text = await response.text();
    if (!response.ok) throw new Error(`${this.host}: ${response.status} ${text.trim().slice(0, 300)}`);
    return text;
  }
}

/** Writes `notes`, which has SQLite and three copies. */
export function writeNotes({ laptop }: YearStage): void {
  laptop.write("notes/index.ts", NOTES);
  laptop.write("notes/cell.toml", '[cell.http]\nhosts = ["notes.example.com"]\n[cell.data]\ncopies = 3\n');
}

/** Writes `sensor`, which needs a secret, and has its only database on the node that runs it. */
export function writeSensor({ laptop }: YearStage): void {
  laptop.write("sensor/index.ts", NOTES);
  laptop.write("sensor/cell.toml", '[cell]\nsecrets = ["TOKEN"]\n[cell.http]\nhosts = ["sensor.example.com"]\n');
}

/** Imports `shop`, and adds PostgreSQL. */
export async function importShop({ laptop }: YearStage, registry: TestRegistry): Promise<void> {
  laptop.write("shop/package.json", JSON.stringify({ name: "shop", scripts: { start: "bun server.js" } }));
  laptop.write("shop/server.js", SHOP);
  await laptop.type("env -C shop cell import");
  await laptop.type("env -C shop cell add postgres");
  addSetting(join(laptop.folder, "shop/cells/shop/cell.toml"), "[cell.http]", 'hosts = ["shop.example.com"]');
  await useStandIn(registry, join(laptop.folder, "shop/cells/postgres/cell.toml"));
}

/** Imports `album` from a Compose file: a web server with a folder of the machine, and Redis. Adds the printed lines. */
export async function importAlbum({ laptop }: YearStage, registry: TestRegistry): Promise<void> {
  const web = await registry.push(busyboxImage(join(laptop.folder, "web-image")), "public/web:1");
  const redis = await registry.push(join(IMAGES_FOLDER, "redis-7"), "public/redis:7");
  for (const [name, line] of Object.entries(SCRIPTS)) {
    const script = `#!/bin/sh\nprintf 'Content-Type: text/plain\\r\\n\\r\\n'\n${line}\n`;
    chmodSync(laptop.write(`album/cgi-bin/${name}`, script), 0o755);
  }
  laptop.write(
    "album/compose.yaml",
    `name: album
services:
  web:
    image: ${web}
    ports: ["8080:80"]
    volumes: ["./cgi-bin:/www/cgi-bin:ro", "${PHOTOS}:/www/photos:ro"]
    depends_on: [db]
  db:
    image: ${redis}
    command: redis-server --protected-mode no --appendonly yes --appendfsync always
    volumes: ["db:/data"]
volumes:
  db:
`,
  );
  const { exit, stdout, stderr } = await laptop.run("env -C album cell import");
  const mounts = /mounts = .*\{host:.*/.exec(stdout + stderr)?.[0];
  if (exit !== 0 || mounts === undefined) throw new Error(`the import names no host folder:\n${stdout}${stderr}`);
  const path = join(laptop.folder, "album/cells/web/cell.toml");
  writeFileSync(path, readFileSync(path, "utf8").replace(/^mounts = .*/m, mounts));
  addSetting(path, "[cell.http]", 'hosts = ["album.example.com"]');
}

/** Adds a line below the heading of a table in a `cell.toml`. */
function addSetting(path: string, heading: string, line: string): void {
  const text = readFileSync(path, "utf8");
  if (!text.includes(`${heading}\n`)) throw new Error(`${path} lacks ${heading}:\n${text}`);
  writeFileSync(path, text.replace(`${heading}\n`, `${heading}\n${line}\n`));
}
