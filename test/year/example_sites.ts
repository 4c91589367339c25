/** The sites of the story that come from `examples`. Cell 0.2.0 can run them. */
import { Database } from "bun:sqlite";
import { readFileSync } from "node:fs";
import { Site } from "./application.ts";

/** A write is an order. */
export class Shop extends Site {
  readonly folder = "shop";
  readonly host = "shop.example.com";
  readonly service = "orders";
  readonly sources = { "web/server.ts": "//", "orders/orders.ts": "//", "billing/index.ts": "//", "pdf/app.py": "#" };
  /** The scripts that its pages have named, oldest first. */
  readonly scripts: Set<string> = new Set();

  async register(): Promise<void> {
    this.headers["origin"] = `https://${this.host}`;
    const form = new URLSearchParams({ name: "Ada", password: "correct horse", intent: "register" });
    this.headers["cookie"] = (await this.send("/api/session", form)).headers.getSetCookie()[0]!.split(";")[0]!;
  }

  async write(): Promise<string> {
    return String((await (await this.send("/api/products/1/orders", {})).json() as { id: number }).id);
  }

  async shows(key: string): Promise<boolean> {
    const { orders } = await (await this.send("/api/account")).json() as { orders: { id: number }[] };
    // The page lists only the latest orders.
    return orders.some(({ id }) => id >= Number(key));
  }

  /** It also loads the script of the page before the last change, as a tab that has stayed open would. */
  async loadPage(): Promise<void> {
    const page = await (await this.send("/")).text();
    const paths = page.match(/\/assets\/[\w.-]+/g);
    if (paths === null) throw new Error(`the page has no scripts: ${page.slice(0, 300)}`);
    for (const path of paths) if (path.endsWith(".js")) this.scripts.add(path);
    for (const path of new Set([...paths, ...[...this.scripts].slice(-2)])) {
      const type = (await this.send(path)).headers.get("content-type");
      if (!/javascript|css/.test(type ?? "")) throw new Error(`${path} has the type ${type}`);
    }
  }

  storedKeys(): Promise<string[]> {
    return this.readPulled("orders.db", (path) => column(path, "SELECT id FROM orders"));
  }
}

/** A write adds one of the administrator's settings, which Node-RED keeps in a JSON file. */
export class NodeRed extends Site {
  readonly folder = "node-red";
  readonly host = "flows.example.com";
  readonly service = "flows";
  readonly sources = { "settings.js": "//" };
  #writes = 0;

  /** Whether the password is right. If so, the visitor goes on with the new session. */
  async logIn(password: string): Promise<boolean> {
    const login = { client_id: "node-red-admin", grant_type: "password", scope: "*", username: "admin", password };
    const response = await this.send("/auth/token", login, 403);
    if (!response.ok) return false;
    this.headers["authorization"] = `Bearer ${(await response.json() as { access_token: string }).access_token}`;
    return true;
  }

  async write(): Promise<string> {
    const key = String(++this.#writes);
    await this.send("/settings/user", { [key]: 1 });
    return key;
  }

  async shows(key: string): Promise<boolean> {
    return key in (await (await this.send("/settings/user")).json() as object);
  }

  storedKeys(): Promise<string[]> {
    return this.readPulled(
      "user/.config.users.json",
      (path) => Object.keys(JSON.parse(readFileSync(path, "utf8")).admin),
    );
  }
}

/** A write signs a guest book, whose database has a rollback journal. */
export class Datasette extends Site {
  readonly folder = "datasette";
  readonly host = "guestbook.example.com";
  readonly service = "guestbook";
  readonly sources = { "metadata.yml": "#" };

  async write(): Promise<string> {
    const message = crypto.randomUUID();
    const answer = await (await this.send("/guestbook/sign", { message })).json() as { ok: boolean; message: string };
    if (!answer.ok) throw new Error(answer.message);
    return message;
  }

  async shows(message: string): Promise<boolean> {
    const query = new URLSearchParams({ sql: "SELECT message FROM entries ORDER BY id DESC LIMIT 100" });
    return (await (await this.send(`/guestbook.json?${query}`)).text()).includes(message);
  }

  storedKeys(): Promise<string[]> {
    return this.readPulled("guestbook.db", (path) => column(path, "SELECT message FROM entries"));
  }
}

/** A write is a post, in a database with WAL. */
export class PocketBase extends Site {
  readonly folder = "pocketbase";
  readonly host = "posts.example.com";
  readonly service = "posts";
  readonly sources = { "pb_migrations/1_posts.js": "//" };

  async write(): Promise<string> {
    return (await (await this.send("/api/collections/posts/records", { text: "Hello" })).json() as { id: string }).id;
  }

  async shows(id: string): Promise<boolean> {
    return (await this.send(`/api/collections/posts/records/${id}`, undefined, 404)).ok;
  }

  storedKeys(): Promise<string[]> {
    return this.readPulled("pb_data/data.db", (path) => column(path, "SELECT id FROM posts"));
  }
}

/** The first column of a query's rows. Throws if the database is damaged. */
function column(path: string, query: string): string[] {
  using database = new Database(path, { readwrite: true });
  const verdict = String(database.query("PRAGMA integrity_check").values());
  if (verdict !== "ok") throw new Error(`${path} is damaged: ${verdict}`);
  return database.query(query).values().map(([value]) => String(value));
}
