/** The network, the sites and the health checks of an imported application. */
import { expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { parseToml } from "../../host/toml/mod.ts";
import { readApp } from "../../project/app/mod.ts";
import { planFiles, ProjectFolder, proposeImport, writeFiles } from "../mod.ts";

let folder: string;
eachInFolder((path) => folder = path);

/** Imports services, and checks that Cell reads the application. `work` has the essential to-dos with their lines. */
function imported(services: object, rest: object = {}, files: Record<string, string> = {}) {
  const project = new ProjectFolder(join(folder, "My_Shop"));
  for (const [name, text] of Object.entries({ "compose.yaml": JSON.stringify({ services, ...rest }), ...files })) {
    mkdirSync(dirname(join(project.path, name)), { recursive: true });
    writeFileSync(join(project.path, name), text);
  }
  const proposal = proposeImport(project);
  const planned = planFiles(project, proposal);
  writeFiles(project, planned);
  readApp(project.path);
  const tables = planned.map(({ path, text }) => [path.split("/")[1] ?? "app", Object.values(parseToml(text))[0]]);
  const todos = proposal.todos.map(({ text, lines = [], isEssential }) => ({ isEssential, text: `${text} ${lines}` }));
  return {
    tables: Object.fromEntries(tables),
    work: todos.filter(({ isEssential }) => isEssential).map(({ text }) => text),
    all: todos.map(({ text }) => text).join("\n") + JSON.stringify(planned),
  };
}

const SITE = { image: "a", ports: [80] };
const SOCKET = "/var/run/docker.sock:/var/run/docker.sock:ro";
const ROUTER = "traefik.http.routers.a";
const RULE = `${ROUTER}.rule=Host(\`a.test\`)`;
const CADDY = ["caddy=a.test", "caddy.reverse_proxy={{upstreams 81}}"];

test("a mount keeps the files that git ignores, except those that nobody misses", () => {
  const files = {
    ".git/HEAD": "",
    ".gitignore": "*.ini\n*.log",
    "conf/main": "",
    "conf/users.ini": "",
    "conf/a.log": "",
  };
  expect(imported({ a: { ...SITE, volumes: ["./conf:/conf:ro"] } }, {}, files).tables["a"].files).toEqual([
    "conf/users.ini",
  ]);
});

test("every name of a service stays, and its networks keep it apart", () => {
  const { tables, work } = imported({
    web: { ...SITE, links: ["api:backend"], depends_on: ["my_db"], environment: ["API=http://backend:80"] },
    api: { image: "b", hostname: "api.lan", networks: ["default", "back"] },
    my_db: { image: "postgres", container_name: "pg", networks: { back: { aliases: ["store", "a b"] } } },
  });
  expect(tables).toMatchObject({
    app: { network: "shared" },
    web: { uses: ["api"], after: ["my-db"], env: { API: "http://backend:80" } },
    api: { aliases: ["api.lan", "backend"], networks: ["default", "back"], uses: ["my-db"], port_variables: false },
    "my-db": { aliases: ["pg", "store", "my_db"], networks: ["back"], tcp: { port: 5432 } },
  });
  expect(work).toEqual([]);
});

test("a service without a network has none, and a job in another network gets no host", () => {
  const { tables } = imported({
    web: SITE,
    alone: { image: "b", network_mode: "none" },
    migrate: { image: "a", networks: ["back"] },
  });
  expect(tables).toMatchObject({
    alone: { networks: [] },
    migrate: { networks: ["back"] },
    web: { after: ["migrate"] },
  });
});

test("a job that a circle keeps from coming first is left to do", () => {
  const done = { condition: "service_completed_successfully" };
  const { work } = imported({
    web: { ...SITE, depends_on: { schema: done, fill: done } },
    schema: { image: "a" },
    fill: { image: "b", depends_on: { schema: done } },
  });
  expect(work).toEqual([expect.stringContaining("web does not wait for fill")]);
});

test.each([
  [{ name: "store" }, "store", "store"],
  [{}, "my_shop", "my-shop"],
])("COMPOSE_PROJECT_NAME is Compose's name of the project: %j", (rest, DB, name) => {
  const base = { image: "a", environment: ["DB=$COMPOSE_PROJECT_NAME"] };
  const { tables } = imported({ base, web: { extends: "base", environment: ["A=1"] } }, rest);
  expect(tables).toMatchObject({ app: { name }, web: { env: { DB } } });
});

test.each([
  [{ ports: ["4001:4001", "4001:4001/udp", 8090] }, 8090],
  [{ ports: [3000, 80, 443] }, 80],
  [{ ports: [3000, 3001], healthcheck: { test: "curl localhost:3001" } }, 3001],
  [{ labels: [RULE], ports: [6881] }, undefined],
  [{ labels: ["traefik.enable=true"], expose: [81] }, 81],
  [{ labels: [RULE, "traefik.http.services.a.loadBalancer.server.port=81"] }, 81],
  [{ deploy: { labels: { "traefik.frontend.rule": "Host:a.test", "traefik.port": 81 } } }, 81],
  [{ labels: CADDY }, 81],
  [{ labels: CADDY, ports: ["2222:22"] }, 81],
  [{ labels: ["traefik.enable=$UNSET", "traefik.port=81"] }, 81],
  [{ environment: ["SERVICE_URL_A=$SERVICE_URL_A", "B=$SERVICE_FQDN_A"] }, undefined],
  [{ labels: { caddy_1: "a.test", "caddy_1.route.0_reverse_proxy": "{{upstreams}}" } }, 80],
])("the site of %j is at %p", (keys, port) => {
  const { tables, work } = imported({ a: { image: "a", ...keys } });
  expect(tables.a.http.port).toBe(port);
  expect(tables.a.http).not.toHaveProperty("hosts");
  expect(work.filter((text) => !text.includes("/udp"))).toEqual([]);
});

test.each([
  [{}, "No service is a site"],
  [{ ports: [1935] }, "No service is a site"],
  [{ expose: [80, 81] }, "one of these ports: 80, 81"],
  [{ labels: [RULE, "traefik.enable=false"] }, "No service is a site"],
  [{ labels: ["traefik.enable=true", "traefik.tcp.routers.a.rule=HostSNI(`*`)"] }, "No service is a site"],
  [{ ports: [4001, 8090] }, "one of these ports: 4001, 8090"],
  [{ labels: CADDY, ports: ["81:3000"] }, "one of these ports: 81, 3000"],
  [{ labels: ["traefik.web.port=81", "traefik.admin.port=82"] }, "one of these ports: 81, 82"],
])("the site of %j is left to do", (keys, text) => {
  const { tables, work } = imported({ a: { image: "a", ...keys } });
  expect(tables.a.http?.port).toBeUndefined();
  expect(work).toEqual([expect.stringContaining(text)]);
});

test.each([
  [[`${ROUTER}.rule=(Host(\`a.test\`) || Host("b.test")) && PathPrefix(\`/api\`)`]],
  [[`${ROUTER}.rule=Host(\`a.test\`, \`b.test\`) && PathPrefix(\`/api/\`)`]],
  [["traefik.frontend.rule=Host:a.test, b.test;PathPrefix:/api"]],
  [["caddy=a.test, http://b.test:80", "caddy.reverse_proxy=/api* {{upstreams 81}}"]],
])("the hosts and the path of %j are printed", (labels) => {
  expect(imported({ a: { image: "a", labels } }).all).toContain('hosts = ["a.test", "b.test"],path = "/api"');
});

test.each([
  [[RULE, `${ROUTER}.middlewares=gzip,admin@docker`], "asks for a password"],
  [[RULE, `${ROUTER}.middlewares=all`], "asks for a password"],
  [[RULE, `${ROUTER}.middlewares=sso`], "another service for a login"],
  [[RULE, `${ROUTER}.middlewares=gzip@file`], "may be a guard"],
  [[RULE, `${ROUTER}.tls.options=clients@file`], "may be a guard"],
  [[`${RULE} && ClientIP(\`10.0.0.0/8\`)`], "allow_from"],
  [[`${RULE} && !PathPrefix(\`/admin\`)`], "may be a guard"],
  [["traefik.port=81", "traefik.frontend.auth.basic.users=ann:hidden"], "asks for a password"],
  [["traefik.port=81", "traefik.frontend.whiteList.sourceRange=10.0.0.0/8"], "allow_from"],
  [["traefik.frontend.rule=PathPrefixStrip:/a"], "whole path"],
  [[...CADDY, "caddy.basic_auth=*", "caddy.basic_auth.ann=hidden"], "asks for a password"],
  [[...CADDY, "caddy.route.0_forward_auth=sso:9091"], "another service for a login"],
  [[...CADDY, "caddy.@out.not=remote_ip 10.0.0.0/8"], "allow_from"],
  [[...CADDY, "caddy.import=private"], "may be a guard"],
])("the guard in %j is left to do, and its proxy is left out", (labels, text) => {
  const middlewares = [
    "admin.basicAuth.users=ann:hidden",
    "gzip.compress=true",
    "all.chain.middlewares=gzip,admin,all",
    "lan.ipallowlist.sourcerange=10.0.0.0/8",
    "sso.forwardauth.address=http://sso",
  ].map((label) => `traefik.http.middlewares.${label}`);
  const proxy = { image: "traefik:v3", ports: [80, 443], volumes: [SOCKET], labels: middlewares };
  const { tables, work, all } = imported({ proxy, a: { image: "a", labels, depends_on: ["proxy"] } });
  expect(Object.keys(tables)).toEqual(["app", "a"]);
  expect(work).toEqual([expect.stringContaining(text)]);
  expect(tables["a"].http.password).toBe(text === "whole path" ? undefined : "SITE_PASSWORD");
  expect(all).not.toContain("hidden");
});

test.each([
  ["lan", { allow_from: ["10.0.0.0/8", "192.0.2.7"] }],
  ["lan,other", { password: "SITE_PASSWORD" }],
  ["wrong", { password: "SITE_PASSWORD" }],
])("the lists of addresses %s become %j", (names, http) => {
  const lists = { lan: "10.0.0.0/8, 192.0.2.7", other: "10.1.0.0/16", wrong: "lan" };
  const defined = Object.entries(lists).map(([name, ranges]) =>
    `traefik.http.middlewares.${name}.ipallowlist.sourcerange=${ranges}`
  );
  const { tables } = imported({ a: { image: "a", labels: [RULE, `${ROUTER}.middlewares=${names}`, ...defined] } });
  expect(tables["a"].http).toEqual(http);
});

test.each([
  [{ image: "lucaslorentz/caddy-docker-proxy:2" }, "", undefined],
  [{ volumes: [SOCKET, "./t.yml:/traefik.yml"] }, "providers:\n  docker: {}", undefined],
  [{ volumes: [SOCKET, "./t.yml:/traefik.yml"] }, "http:\n  middlewares: [a]", "may guard all sites"],
  [{ volumes: [SOCKET, "/srv/t:/etc/traefik"] }, "", "may guard all sites"],
  [{ command: "--providers.docker --entrypoints.web.http.middlewares=a" }, "", "may guard all sites"],
  [{ volumes: [SOCKET], command: "--providers.file.directory=/routes" }, "", "the Docker socket"],
])("the proxy %j with the settings %j leaves %p to do", (keys, file, text) => {
  const services = { proxy: { image: "traefik", ...keys }, a: { image: "a", labels: [RULE] } };
  const { work, tables } = imported(services, {}, { "t.yml": file });
  expect(work).toEqual(text ? [expect.stringContaining(text)] : []);
  expect(tables["a"].http.password).toBe(text === "may guard all sites" ? "SITE_PASSWORD" : undefined);
});

test.each([
  [{ test: ["CMD", "a", "b c"], interval: "1m30s", timeout: "200ms", retries: 5 }, {
    command: ["a", "b c"],
    interval: "90s",
    timeout: "1s",
    retries: 5,
  }],
  [{ test: ["CMD-SHELL", "a $$B"] }, { command: ["/bin/sh", "-c", "a $B"] }],
  [{ test: "a || b" }, { command: ["/bin/sh", "-c", "a || b"] }],
  [{ interval: "5s" }, { command: ["{healthcheck}"], interval: "5s" }],
  [undefined, { command: ["{healthcheck}"] }],
  [{ test: ["NONE"] }, undefined],
  [{ test: "a", disable: true }, undefined],
])("the awaited check %j becomes %j", (healthcheck, health) => {
  const web = { ...SITE, depends_on: { b: { condition: "service_healthy" } } };
  const { tables } = imported({ web, b: { image: "b", healthcheck } });
  expect(tables.b.health).toEqual(health);
  expect(tables.web).not.toHaveProperty("health");
  expect(tables.web.uses).toEqual(["b"]);
});

test("a check gets the generated password, and the time for all its tries", () => {
  const test = ["CMD", "redis-cli", "-a", "hidden", "ping"];
  const healthcheck = { test, start_period: "2m", interval: "20s", timeout: "10s", retries: 30 };
  const cache = { image: "redis", command: "--requirepass hidden", healthcheck };
  const a = { ...SITE, depends_on: { cache: { condition: "service_healthy" } } };
  const { tables, all } = imported({ cache, a });
  expect(tables.cache).toMatchObject({
    health: { command: ["redis-cli", "-a", "{secret:CACHE_PASSWORD}", "ping"] },
    start_timeout: "17m",
  });
  expect(all).not.toContain("hidden");
});

test("a check does not show a password that only its value gives away", () => {
  const a = { ...SITE, environment: ["API_KEY=hidden-value"], healthcheck: { test: ["CMD", "probe", "hidden-value"] } };
  expect(imported({ a }).tables.a.health.command).toEqual(["probe", "{secret:API_KEY}"]);
});

test("a command with a check keeps running, so it may become a sidecar", () => {
  const b = { image: "b", command: "serve", volumes: ["v:/v"], healthcheck: { test: "true" } };
  expect(imported({ a: { ...SITE, volumes: ["v:/v"] }, b }).tables.a).toMatchObject({ aliases: ["b"] });
});

test("a service with only internal networks, or none, does not reach the internet", () => {
  const { tables, work } = imported({
    web: { ...SITE, networks: ["default", "back"] },
    db: { image: "b", networks: ["back"] },
    alone: { image: "b", network_mode: "none" },
  }, { networks: { back: { internal: true } } });
  expect(["web", "db", "alone"].map((name) => tables[name].capsid?.network)).toEqual([undefined, "cluster", "cluster"]);
  expect(work).toEqual([]);
});

test("a folder with only empty folders has no data to bring", () => {
  const a = { ...SITE, volumes: ["./data:/data", "./files:/files"] };
  const { work } = imported({ a }, {}, { "data/a/.gitkeep": "", "files/a/b/cat.jpg": "" });
  expect(work).toEqual([expect.stringContaining("/files starts without")]);
});

test("the files of an import without the shared network stay, and the import says how to renew them", () => {
  const comment = "# If another application has services of the same names, add prefix = true.";
  const files = { "cell.toml": `[app]\n${comment}\nname = "shop"\n`, "cells/a/cell.toml": '[cell]\nimage = "a"\n' };
  const { tables, all } = imported({ a: SITE }, {}, files);
  expect(tables).toEqual({ app: { name: "shop" }, a: { image: "a" } });
  expect(all).toContain("To import anew, remove cell.toml and cells/");
});

test.each([[6881, 0], [53, 1]])("UDP beside TCP at port %d leaves %d things to do", (port, count) => {
  expect(imported({ a: { image: "a", ports: [80, port, `${port}/udp`] } }).work).toHaveLength(count);
});

test("the password in a health check is the database's own secret", () => {
  const healthcheck = { test: ["CMD", "mysqladmin", "ping", "-pS3cret-Word-77"] };
  const { tables } = imported({
    a: { ...SITE, environment: ["DB_PASSWORD=S3cret-Word-77"] },
    db: { image: "mysql", environment: ["MYSQL_ROOT_PASSWORD=S3cret-Word-77"], healthcheck },
  });
  expect(tables["app"].generated_secrets).toEqual(["MYSQL_ROOT_PASSWORD"]);
  expect(tables["db"].health.command).toContain("-p{secret:MYSQL_ROOT_PASSWORD}");
});

test("a check for which no service waits does not hold a start up", () => {
  expect(imported({ a: { ...SITE, healthcheck: { test: "true" } } }).tables.a.health.wait).toBe(false);
});

test.each([[{ expose: [3000] }], [{ healthcheck: { test: "curl http://localhost:3000/" } }]])(
  "without a published port, the only program that no other needs is the site, by %j",
  (keys) => {
    const { tables, work } = imported({
      a: { image: "a", depends_on: ["b"], ...keys },
      b: { image: "b", expose: [81] },
    });
    expect([tables.a.http.port, tables.b.http, work]).toEqual([3000, undefined, []]);
  },
);

test("a link comes first in uses, and a generated name of a container becomes an alias", () => {
  const c = { ...SITE, depends_on: ["a"], links: ["b:db"], environment: ["PEER=my_shop-a-1"] };
  const { tables } = imported({ a: { image: "a" }, b: { image: "b" }, c });
  expect(tables).toMatchObject({ a: { aliases: ["my_shop-a-1"] }, c: { uses: ["b", "a"] } });
});

test.each([["vpn", 1], ["web,websecure", 0]])("the entry points %s leave %d guards to check", (names, count) => {
  expect(imported({ a: { image: "a", labels: [RULE, `${ROUTER}.entrypoints=${names}`] } }).work).toHaveLength(count);
});

test("the project's own program is named if no service builds it", () => {
  const { all } = imported({ login: SITE }, {}, { "package.json": '{ "scripts": { "start": "node a.js" } }' });
  expect(all).toContain("builds the program of package.json");
});
