/** A Compose file runs after `cell import` and `cell deploy .`, with no edit and no other command. */
import { expect, test } from "bun:test";
import { chmodSync, cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { run } from "../harness/install_tool.ts";
import { until } from "../harness/mod.ts";
import { busyboxImage, debianImage, lacksDebianImages, lacksRegistry, startRegistry } from "./kit/mod.ts";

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

/** The site starts only if the job has left its file in the store, through the store's second port. */
const SHARING_FILE = `
services:
  store:
    image: $TOOLS_IMAGE
    command: sh -c 'nc -ll -p 9001 -e touch /www/bucket & exec httpd -f -p 9000 -h /www'
    ports: [9000]
  bucket:
    image: $TOOLS_IMAGE
    environment: [STORE_HOST=store, STORE_PORT=9001]
    command: sh -c '[ "$$ENTERED" ] && nc store 9001'
  owners: { image: $TOOLS_IMAGE, command: chown -R 999 /files, volumes: ["files:/files"] }
  web:
    image: $APP_IMAGE
    command: sh -c 'wget -O /bucket http://store:9000/bucket && echo web >> /files/log && exec httpd -f -p 80 -h /files'
    ports: [80]
    environment: [IS_SITE=yes]
    volumes: ["files:/files"]
    depends_on: { bucket: { condition: service_completed_successfully } }
  worker:
    image: $APP_IMAGE
    environment: [ROLE=worker]
    command: sh /work.sh
    volumes: ["files:/files"]
`;
/** Leaves a child with a port behind, so it starts again only if that was killed. */
const SIDECAR = `set -e
[ "$ENTERED" ]; [ -z "$IS_SITE" ]; [ ! -e /bucket ]; wget -qO /log http://web/log
httpd -p 81
trap 'sleep 0.3; echo stopped >> /files/log; exit' TERM
echo $ROLE >> /files/log
until rm /files/quit 2>/dev/null; do sleep 0.1; done`;

test.skipIf(process.platform !== "linux" || lacksTools("bwrap", "busybox") || lacksRegistry())(
  "a site waits for a job that uses a second port, and shares its files with a worker",
  async () => {
    await using registry = await startRegistry();
    await using machine = new NodeMachine();
    const image = busyboxImage(join(machine.folder, "image"), {
      layers: [[{ path: "work.sh", content: SIDECAR }]],
      config: { Entrypoint: ["env", "ENTERED=yes"] },
    });
    const app = await registry.push(image, "public/app:1");
    const tools = await registry.push(image, "public/tools:1");
    machine.write("shop/compose.yaml", SHARING_FILE.replaceAll("$APP_IMAGE", app).replaceAll("$TOOLS_IMAGE", tools));
    const cwd = join(machine.folder, "shop");
    await machine.ok(["up"]);

    expect((await machine.ok(["import"], { cwd })).stderr).not.toContain("before a deploy");
    await machine.ok(["deploy", "."], { cwd });

    const untilLogged = (...lines: string[]): Promise<unknown> =>
      until(
        async () => (await machine.ok(["exec", "web", "--", "cat", "/files/log"])).stdout === `${lines.join("\n")}\n`,
        `the log to be ${lines}`,
      );
    await untilLogged("web", "worker");
    await machine.ok(["exec", "web", "--", "touch", "/files/quit"]);
    await untilLogged("web", "worker", "worker");
    await machine.ok(["restart", "web"]);
    await untilLogged("web", "worker", "worker", "stopped", "web", "worker");

    const settings = readFileSync(join(cwd, "cells/web/cell.toml"), "utf8");
    for (
      const [right, wrong, message] of [
        ['["bucket"]', '["buckets"]', "is no service of the application"],
        ['["bucket"]', '["web"]', "needs web itself"],
        ['"env"', '"missing"', "the sidecar worker: the program missing was not found"],
      ] as const
    ) {
      machine.write("shop/cells/web/cell.toml", settings.replace(right, wrong));
      await expect(machine.ok(["deploy", "."], { cwd })).rejects.toThrow(message);
    }
  },
  240_000,
);
