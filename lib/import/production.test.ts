import { expect, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { expectParts, type Files, importFiles } from "./testing/import_files.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

const WEB = { image: "shop", ports: ["80:80"] };
const OVERRIDDEN = {
  "compose.yml": { services: { web: WEB } },
  "compose.override.yml": { services: { web: { command: "serve --reload" } } },
};

test.each<[string, Files, string[]]>([
  ["an override file is left out", OVERRIDDEN, ["!--reload", "compose.override.yml is not read"]],
  ["COMPOSE_FILE names it", { ...OVERRIDDEN, ".env": "COMPOSE_FILE=compose.yml:compose.override.yml" }, ["--reload"]],
  ["the modes of a laptop's .env", {
    "compose.yml": {
      services: { web: { ...WEB, env_file: ".env", environment: ["APP_ENV=${MODE}", "NODE_ENV=dev"] } },
    },
    ".env": "ENVIRONMENT=local\nMODE=dev\nDEBUG=True\nSTORE=local",
  }, [
    'ENVIRONMENT = "production"',
    'APP_ENV = "prod"',
    'DEBUG = "False"',
    'STORE = "local"',
    "runs with NODE_ENV=dev",
  ]],
  ["the modes of a program's .env", {
    "public/index.php": "",
    ".env": "APP_ENV=local\nAPP_DEBUG=true\nAPP_KEY=changethis\nMAIL_HOST=a",
  }, [
    'APP_ENV = "production"',
    'APP_DEBUG = "false"',
    'secrets = ["APP_KEY MAIL_HOST"]',
    "cell secret rm shop APP_DEBUG",
    "cell secret set shop APP_KEY --new",
  ]],
  ["a stage and a server for development", {
    Dockerfile: "FROM a AS dev",
    "compose.yml": {
      services: { web: { ...WEB, build: { target: "dev" } }, api: { image: "a", command: "uvicorn a:b --reload" } },
    },
  }, ["must compose.yml:1 web builds the stage dev", "must compose.yml:1 api starts a server for development"]],
  ["placeholders are generated or asked for", {
    "compose.yml": {
      services: {
        db: { image: "postgres:18", environment: ["POSTGRES_PASSWORD"] },
        web: { ...WEB, environment: ["SECRET_KEY", "FIRST_SUPERUSER_PASSWORD", "POSTGRES_PASSWORD", "PAY_KEY"] },
      },
    },
    ".env":
      "SECRET_KEY=changethis\nFIRST_SUPERUSER_PASSWORD=changethis\nPOSTGRES_PASSWORD=changethis\nPAY_KEY=<your key>",
  }, [
    'generated_secrets = ["POSTGRES_PASSWORD SECRET_KEY FIRST_SUPERUSER_PASSWORD"]',
    "cell secret set web PAY_KEY --new",
    "!take the secrets along",
  ]],
  ["volumes that are folders elsewhere", {
    "compose.yml": {
      services: { web: { ...WEB, volumes: ["a:/a", "b:/b:ro", "c:/c"] } },
      volumes: {
        a: { driver_opts: { type: "nfs", o: "addr=192.0.2.9,rw", device: ":/export/a" } },
        b: { driver_opts: { type: "none", o: "bind", device: "/srv/b" } },
        c: { driver_opts: { type: "cifs", o: "username=ann,password=hush", device: "//nas/c" } },
      },
    },
  }, ['"/a" = "{host:/mnt/a}"', "{host:/srv/b:ro}", "192.0.2.9:/export/a at /mnt/a", "//nas/c", "!hush", "!cp -a"]],
])("%s", (_, files, parts) => expectParts(importFiles(root, files), parts));

test("--from with an override file merges it", () => {
  expect(importFiles(root, OVERRIDDEN, "compose.override.yml")).toContain("--reload");
});
