/** A small service on one or two packages from npm. Its method `check` uses them in earnest. */
export interface RealService {
  /** Imports and set-up, at the top of the file. */
  readonly head: string;
  /** The body of `check`, which returns a text. */
  readonly body: string;
  readonly expected: string;
}

const HTTP_GET = `const get = async (path: string) => {
  const server = await new Promise<any>((resolve) => { const one = app.listen(0, "127.0.0.1", () => resolve(one)); });
  try { return await (await fetch("http://127.0.0.1:" + server.address().port + path)).text(); } finally { server.close(); }
};`;

/** By the name of the service. */
export const REAL_SERVICES: { readonly [name: string]: RealService } = {
  "sharp": {
    head: `import sharp from "sharp";`,
    body:
      `const png = await sharp({ create: { width: 8, height: 6, channels: 3, background: "red" } }).png().toBuffer();
      const { width, height, format } = await sharp(await sharp(png).resize(4).webp().toBuffer()).metadata();
      return [format, width, height].join(" ");`,
    expected: "webp 4 3",
  },
  "bcrypt": {
    head: `import bcrypt from "bcrypt";`,
    body: `const hash = await bcrypt.hash("secret", 4);
      return [await bcrypt.compare("secret", hash), await bcrypt.compare("other", hash)].join(" ");`,
    expected: "true false",
  },
  "better-sqlite3": {
    head: `import Database from "better-sqlite3";`,
    body: `return String(new Database(":memory:").prepare("select 6 * 7").pluck().get());`,
    expected: "42",
  },
  "pdfkit": {
    head: `import PDFDocument from "pdfkit";`,
    body: `const document = new PDFDocument();
      document.font("Times-Bold").text("Hello").end();
      const text = Buffer.concat(await Array.fromAsync<Buffer>(document)).toString("latin1");
      return text.slice(0, 4) + " " + text.includes("Times-Bold");`,
    expected: "%PDF true",
  },
  "express": {
    head: `import express from "express";
      export const app = express();
      app.get("/hello/:name", (request, response) => void response.json({ name: request.params.name }));
      ${HTTP_GET}`,
    body: `return await get("/hello/Ada");`,
    expected: '{"name":"Ada"}',
  },
  "swagger-ui": {
    head: `import express from "express";
      import swagger from "swagger-ui-express";
      const app = express().use("/docs", swagger.serve, swagger.setup({ openapi: "3.0.0", paths: {} }));
      ${HTTP_GET}`,
    body: `return (await get("/docs/swagger-ui.css")).slice(0, 11);`,
    expected: ".swagger-ui",
  },
  "typeorm": {
    head: `import "reflect-metadata";
      import { Column, DataSource, Entity, PrimaryGeneratedColumn } from "typeorm";
      @Entity() class Cat { @PrimaryGeneratedColumn() id!: number; @Column() name!: string; }
      const source = await new DataSource({ type: "sqljs", entities: [Cat], synchronize: true }).initialize();`,
    body: `const { id } = await source.getRepository(Cat).save({ name: "Tom" });
      return (await source.getRepository(Cat).findOneByOrFail({ id })).name;`,
    expected: "Tom",
  },
  "sql-js": {
    head: `import start from "sql.js";`,
    body: `return String(new (await start()).Database().exec("select 6 * 7")[0].values[0][0]);`,
    expected: "42",
  },
  "drizzle": {
    head: `import { drizzle } from "drizzle-orm/bun-sqlite";
      import { sqliteTable, text } from "drizzle-orm/sqlite-core";
      const cats = sqliteTable("cats", { name: text() });`,
    body: `const database = drizzle(":memory:");
      database.run("create table cats (name text)");
      await database.insert(cats).values({ name: "Tom" });
      return JSON.stringify(await database.select().from(cats));`,
    expected: '[{"name":"Tom"}]',
  },
  "zod": {
    head: `import { z } from "zod";`,
    body: `return z.object({ age: z.number().min(18) }).safeParse({ age: 3 }).error!.issues[0]!.code;`,
    expected: "too_small",
  },
  "pino": {
    head: `import { readFileSync, rmSync, writeFileSync } from "node:fs";
      import { once } from "node:events";
      import { resolve } from "node:path";
      import pino from "pino";`,
    body: `const destination = resolve("pino-" + process.pid + ".txt");
      // The thread can be ready before it has opened the file.
      writeFileSync(destination, "");
      const options = { destination, colorize: false, ignore: "time,pid,hostname" };
      const transport = pino.transport({ target: "pino-pretty", options });
      await once(transport, "ready");
      pino(transport).info("from a thread");
      let text = "";
      while ((text = readFileSync(destination, "utf8").trim()) === "") await Bun.sleep(10);
      rmSync(destination);
      return text;`,
    expected: "INFO: from a thread",
  },
  "ws": {
    head: `import { once } from "node:events";
      import { WebSocket, WebSocketServer } from "ws";`,
    body: `const server = new WebSocketServer({ host: "127.0.0.1", port: 0 });
      server.on("connection", (socket: any) => socket.send("welcome"));
      await once(server, "listening");
      const client = new WebSocket("ws://127.0.0.1:" + server.address().port);
      const [message] = await once(client, "message");
      client.close();
      server.close();
      return String(message);`,
    expected: "welcome",
  },
  "kysely": {
    head: `import { DummyDriver, Kysely, SqliteAdapter, SqliteIntrospector, SqliteQueryCompiler } from "kysely";
      const database = new Kysely<{ cats: { name: string } }>({ dialect: {
        createAdapter: () => new SqliteAdapter(), createDriver: () => new DummyDriver(),
        createIntrospector: (one) => new SqliteIntrospector(one), createQueryCompiler: () => new SqliteQueryCompiler(),
      } });`,
    body: `return database.selectFrom("cats").select("name").compile().sql;`,
    expected: 'select "name" from "cats"',
  },
  "date-fns": {
    head: `import { addDays, format } from "date-fns";
      import { de } from "date-fns/locale/de";`,
    body: `return format(addDays(new Date(2024, 1, 28), 2), "d. MMMM yyyy", { locale: de });`,
    expected: "1. März 2024",
  },
};

/** The file of a service. `edition` stands in front of its answer, so that a swap can be seen. */
export function sourceOf({ head, body }: RealService, edition: number): string {
  return `${head}
    async function use(): Promise<string> { ${body} }
    export async function check(): Promise<string> { return "${edition}: " + await use(); }\n`;
}
