/** The four applications of the story: their folders on the laptop, and how a visitor writes to and reads from each. */
import { Database } from "bun:sqlite";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { YearStage } from "./year_stage.ts";

/** One application, with a session for its visitor. */
export interface Application {
  /** Its folder in `examples` and on the laptop. */
  readonly folder: string;
  readonly host: string;
  /** The service that has its data. */
  readonly service: string;
  /** The files that a developer edits, with the sign that begins a comment there. */
  readonly sources: Readonly<Record<string, string>>;
  /** Stores something new, and returns its key. Throws if the application does not confirm the write. */
  write(): Promise<string>;
  /** Whether the application shows the newest write. Throws if it does not answer. */
  shows(key: string): Promise<boolean>;
  /** The keys in a folder that `cell data pull` has filled. */
  keysIn(folder: string): string[];
}

/** The shop, Node-RED, Datasette and PocketBase. */
export function applicationsOn(stage: YearStage): { all: Application[]; shop: Shop; nodeRed: NodeRed } {
  const [shop, nodeRed] = [new Shop(stage), new NodeRed(stage)];
  return { all: [shop, nodeRed, new Datasette(stage), new PocketBase(stage)], shop, nodeRed };
}

abstract class Site {
  abstract readonly host: string;
  protected readonly headers: Record<string, string> = {};

  constructor(private readonly stage: YearStage) {}

  /** Sends a GET, or a POST if there is a body. Throws for an error status other than `allowed`. */
  protected async send(path: string, body?: object, allowed?: number): Promise<Response> {
    const isJson = body !== undefined && !(body instanceof URLSearchParams);
    const response = await this.stage.request(`https://${this.host}${path}`, {
      method: body === undefined ? "GET" : "POST",
      body: isJson ? JSON.stringify(body) : body ?? null,
      headers: { ...this.headers, accept: "application/json", ...isJson && { "content-type": "application/json" } },
    });
    const text = await response.text();
    if (response.ok || response.status === allowed) return new Response(text || null, response);
    throw new Error(`${response.status} ${text.trim().slice(0, 300)}`);
  }
}

/** A write is an order. */
export class Shop extends Site implements Application {
  readonly folder = "shop";
  readonly host = "shop.example.com";
  readonly service = "orders";
  readonly sources = { "web/server.ts": "//", "orders/orders.ts": "//", "billing/index.ts": "//", "pdf/app.py": "#" };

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

  keysIn(folder: string): string[] {
    return column(join(folder, "orders.db"), "SELECT id FROM orders");
  }
}

/** A write adds one of the administrator's settings, which Node-RED keeps in a JSON file. */
export class NodeRed extends Site implements Application {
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

  keysIn(folder: string): string[] {
    return Object.keys(JSON.parse(readFileSync(join(folder, "user/.config.users.json"), "utf8")).admin);
  }
}

class Datasette extends Site implements Application {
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

  keysIn(folder: string): string[] {
    return column(join(folder, "guestbook.db"), "SELECT message FROM entries");
  }
}

class PocketBase extends Site implements Application {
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

  keysIn(folder: string): string[] {
    return column(join(folder, "pb_data/data.db"), "SELECT id FROM posts");
  }
}

/** The first column of a query's rows. Throws if the database is damaged. */
export function column(path: string, query: string): string[] {
  using database = new Database(path, { readwrite: true });
  const verdict = String(database.query("PRAGMA integrity_check").values());
  if (verdict !== "ok") throw new Error(`${path} is damaged: ${verdict}`);
  return database.query(query).values().map(([value]) => String(value));
}
