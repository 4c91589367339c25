import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { expectParts, type Files, importFiles } from "./testing/import_files.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

const NODE = {
  "package.json": { scripts: { start: "node a.js", bill: "node bill.js" } },
  "a.js": "a.listen(env.PORT)",
};
const IMAGE = { Dockerfile: "FROM a\nEXPOSE 8080" };
const COMPOSE = { "compose.yaml": { services: { web: { image: "a", ports: [80] } } } };
const CRON = { "app.json": { cron: [{ command: "npm run bill", schedule: "0 4 * * *" }] } };
const PROCESSES = { "fly.toml": '[processes]\napp = "node a.js"\nbilling = "node bill.js"' };

test.each<[string, Files, string[]]>([
  ["a Procfile's worker", { Procfile: "worker: sh work.sh" }, ['drain_timeout = "30s"']],
  ["Dokku's cron", { ...NODE, ...CRON }, [
    "in cells/shop/cell.toml",
    'command = ["node a.js"]',
    "in cells/cron-bill/cell.toml",
    'cron = "0 4 * * *"',
    "retries = 0",
    'command = ["node bill.js"]',
    "!must",
  ]],
  ["cron in an image", { ...IMAGE, ...CRON }, ["in cells/cron-bill/cell.toml", "port = 8080", "!must"]],
  ["cron that names a process", {
    Procfile: "web: a\nbill: sh bill.sh",
    "app.json": { cron: [{ command: "bill", schedule: "@daily" }, { command: "bill", schedule: "@weekly" }] },
  }, ['command = ["sh bill.sh"]', "!cells/bill/", "cells/cron-bill-2/"]],
  ["cron that Cell cannot run", {
    ...NODE,
    "app.json": {
      cron: [{ command: "a", schedule: "@every 5m" }, { command: "b", schedule: "@daily", maintenance: true }],
    },
  }, ["!cron =", "must app.json Cell does not run job 1", "job 2"]],
  ["cron beside a program that does not listen", { ...NODE, ...CRON, "a.js": "" }, ["cron =", "!\n[cell.http]"]],
  ["cron at the top of a workspace", {
    ...CRON,
    "package.json": { workspaces: ["api"], scripts: { start: "turbo start" } },
    "api/package.json": NODE["package.json"],
  }, ["in cells/api/cell.toml", "must app.json Cell does not run job 1"]],
  ["cron beside a Compose file", { ...COMPOSE, ...CRON }, ["must app.json Cell does not run job 1"]],
  ["Fly's processes", { ...NODE, ...PROCESSES }, ["in cells/web/cell.toml", "in cells/billing/cell.toml", "!must"]],
  ["Fly's processes run in its image", {
    ...NODE,
    ...IMAGE,
    "fly.toml":
      'kill_timeout = 120\n[deploy]\nrelease_command = "/bin/up"\n[processes]\njobs = "/bin/jobs"\nsite = "/bin/site"\n' +
      '[http_service]\nprocesses = ["site"]',
  }, [
    "image =",
    'before_release = ["{entrypoint} /bin/up"]',
    'drain_timeout = "120s"',
    "!cells/site",
    "!does not run",
  ]],
  ["a Procfile beside Fly's processes", { ...PROCESSES, Procfile: "web: a" }, [
    "must fly.toml Cell does not run billing",
  ]],
  ["Fly's variables", {
    ...NODE,
    ".env": "MODE=laptop\nKEY=a",
    "fly.toml":
      '[env]\nMODE = "fast"\nPORT = 8080\nAPI_ADDR = ":8080"\nAPI_TOKEN = "hidden1"\nDB = "file:/data/a.db"\n' +
      'SITE = "shop.fly.dev"\n[http_service]\ninternal_port = 8080',
  }, [
    'MODE = "fast"',
    "cell secret rm shop MODE",
    'API_ADDR = ":{port}"',
    "!PORT =",
    "!hidden1",
    "cell secret set shop API_TOKEN --new",
    "must fly.toml DB and SITE",
  ]],
  ["Fly's settings for a lone image", {
    ...IMAGE,
    "fly.toml": '[env]\nPORT = "8080"\nDB = "/data/a.db"\n[deploy]\nrelease_command = "/bin/up"',
  }, ['PORT = "8080"', 'DB = "/data/a.db"', 'before_release = ["{entrypoint} /bin/up"]', "!does not run"]],
  ["Fly's variables beside a Compose file", { ...COMPOSE, "fly.toml": '[env]\nMODE = "a"' }, ["fly.toml", "MODE"]],
  ["an Aptfile", { ...NODE, Aptfile: "# fonts\nffmpeg libvips\nhttps://example.com/a.deb\n" }, [
    "must Aptfile",
    "sudo apt install ffmpeg libvips",
    "!example.com/a.deb",
  ]],
  ["the jobs of further platforms", {
    ...NODE,
    "vercel.json": { crons: [{ path: "/a" }] },
    "render.yaml": "services:\n  - type: worker",
  }, ["must vercel.json:1", "must render.yaml:2"]],
  ["Expo's app.json", { ...NODE, "app.json": { expo: {} } }, ["!app.json", "!cells/"]],
])("%s", (_, files, parts) => expectParts(importFiles(root, files), parts));

test.each<Files>([{ "fly.toml": "[env" }, { "app.json": "{" }])("a malformed file is named: %j", (files) => {
  expect(importFiles(root, { ...NODE, ...files })).toContain(`must ${Object.keys(files)[0]} Cell cannot read`);
});
