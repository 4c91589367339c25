/** A Compose file runs after `cell import` and `cell deploy .`, with no edit and no other command. */
import { expect, test } from "bun:test";
import { chmodSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { run } from "../harness/install_tool.ts";
import { until } from "../harness/mod.ts";
import { debianImage, lacksDebianImages, lacksRegistry, startRegistry } from "./kit/mod.ts";

const COMPOSE_FILE = `
x-app: &app
  image: \${APP_IMAGE}
  restart: unless-stopped
  environment:
    DATABASE_URL: postgres://postgres:\${DB_PASSWORD}@shop_db:5432/postgres
    REDIS_PASSWORD: old-redis-password
services:
  web:
    <<: *app
    command: busybox httpd -f -p 8000 -h /www
    ports: ["80:8000"]
    volumes: ["./www:/www:ro"]
    healthcheck: { test: "wget -qO- http://localhost:8000/cgi-bin/orders" }
    depends_on: { migrate: { condition: service_completed_successfully } }
  migrate:
    <<: *app
    restart: "no"
    command: [sh, -c, 'psql "$$DATABASE_URL" -c "create table if not exists orders (item text)"']
  worker:
    <<: *app
    command: sh /work.sh
    volumes: ["./work.sh:/work.sh"]
    secrets: [db_password]
    depends_on: [web, redis]
  shop_db:
    image: \${POSTGRES_IMAGE}
    environment: ["POSTGRES_PASSWORD=\${DB_PASSWORD:-postgres}"]
    volumes: ["db:/var/lib/postgresql/data"]
    healthcheck: { test: [CMD, pg_isready] }
  redis:
    image: \${REDIS_IMAGE}
    command: redis-server --appendonly yes --requirepass old-redis-password
    volumes: ["./redis-data:/data"]
volumes:
  db:
secrets:
  db_password: { environment: DB_PASSWORD }
`;
const REDIS = String
  .raw`redis() { printf 'AUTH %s\r\n%s\r\nQUIT\r\n' "$REDIS_PASSWORD" "$*" | busybox nc redis 6379; }`;
/** Queues the item in the query, and lists the stored ones. */
const SITE = `#!/bin/sh
${REDIS}
[ -z "$QUERY_STRING" ] || redis RPUSH queue "$QUERY_STRING" >&2
echo; psql "$DATABASE_URL" -Atc "select item from orders"`;
const WORKER = `${REDIS}
export PGPASSWORD=$(cat /run/secrets/db_password)
while sleep 0.5; do
  item=$(redis LPOP queue | grep -o '^[a-z]*')
  [ -z "$item" ] || psql -h shop-db -U postgres -c "insert into orders values ('$item')"
done`;

test.skipIf(
  process.platform !== "linux" || lacksTools("bwrap", "busybox", "umoci") || lacksDebianImages() || lacksRegistry(),
)(
  "an order goes from the site through Redis and the worker into PostgreSQL",
  async () => {
    await using registry = await startRegistry();
    await using machine = new NodeMachine();
    // The application needs psql and busybox, and neither the volume nor the port of PostgreSQL's image.
    const app = join(machine.folder, "app-image");
    cpSync(debianImage("postgres"), app, { recursive: true });
    await run(["umoci", "insert", "--image", app, Bun.which("busybox")!, "/usr/local/bin/busybox"], machine.folder);
    await run(
      ["umoci", "config", "--image", app, "--clear=config.volume", "--clear=config.exposedports"],
      machine.folder,
    );
    const variables = [
      `APP_IMAGE=${await registry.push(app, "public/shop:1")}`,
      `POSTGRES_IMAGE=${await registry.push(debianImage("postgres"), "public/postgres:15")}`,
      `REDIS_IMAGE=${await registry.push(debianImage("redis"), "public/redis:7")}`,
      "DB_PASSWORD=old-db-password",
    ];
    const files = {
      "compose.yaml": COMPOSE_FILE,
      ".env": variables.join("\n"),
      "www/cgi-bin/orders": SITE,
      "work.sh": WORKER,
    };
    for (const [name, text] of Object.entries(files)) machine.write(`shop/${name}`, text);
    const cwd = join(machine.folder, "shop");
    chmodSync(join(cwd, "www/cgi-bin/orders"), 0o755);
    await machine.ok(["up"]);

    expect((await machine.ok(["import"], { cwd })).stderr).not.toContain("before a deploy");
    await machine.ok(["deploy", "."], { cwd });

    const inside = async (service: string, ...words: string[]): Promise<string> =>
      (await machine.ok(["exec", service, "--", ...words])).stdout;
    const visit = (query: string): Promise<string> =>
      inside(
        "worker",
        "bash",
        "-c",
        `exec 3<>/dev/tcp/web/8000; printf 'GET /cgi-bin/orders?${query} HTTP/1.1\\r\\nHost: web\\r\\nConnection: close\\r\\n\\r\\n' >&3; cat <&3`,
      );
    await visit("teapot");
    await until(async () => (await visit("")).includes("teapot"), "the worker to store the order");
    expect(await inside("redis", "redis-cli", "ping")).toContain("NOAUTH");
    for (const service of ["web", "worker", "shop-db", "redis"]) {
      expect(readFileSync(join(cwd, "cells", service, "cell.toml"), "utf8")).not.toContain("old-");
    }
  },
  360_000,
);
