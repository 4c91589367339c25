import { expect, spyOn, test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../../base/testing/mod.ts";
import { ProjectFolder } from "../proposal/mod.ts";
import { expectParts, type Files, importFiles } from "../testing/import_files.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

const EXAMPLE = "SITE_NAME=Shop\nJWT_SECRET=\nOIDC_CLIENT_SECRET=";
const PROGRAM = { "package.json": { scripts: { start: "node app.js" } } };

function composed(web: object): Files {
  const services = { web: { build: ".", ports: ["3000:3000"], ...web }, cache: { image: "redis" } };
  return { "compose.yml": { services }, Dockerfile: "FROM node", ".example.env": EXAMPLE };
}

test.each<[string, Files, string[]]>([
  ["an image that Compose builds", composed({}), [
    "must .example.env:2",
    "cell secret set web JWT_SECRET --new",
    "may .example.env:3 Nothing sets OIDC_CLIENT_SECRET",
    "!cache JWT_SECRET",
  ]],
  ["a program", { ...PROGRAM, ".env.sample": "SESSION_SECRET=cat" }, ["cell secret set shop SESSION_SECRET --new"]],
  ["a service that has the variable", composed({ environment: ["JWT_SECRET=a"] }), ["!.example.env:2"]],
  ["a program with an env file", { ...PROGRAM, ".env": "A=1", ".env.example": EXAMPLE }, ["!JWT_SECRET"]],
])("the signing key of an example env file, for %s", (_, files, parts) => expectParts(importFiles(root, files), parts));

const FLASK = { "requirements.txt": "flask", "app.py": "from flask import Flask\napp = Flask(__name__)" };

test.each<[string, Files, string[]]>([
  ["the lines of an example around those that are no assignments", {
    ...PROGRAM,
    ".env.example": '// Copy me\nTITLE="a\nb"\nACCOUNT={\n  "type": "x"\n}\nJWT_SECRET=',
  }, ['TITLE = "a\\nb"', "!ACCOUNT =", "must .env.example:7"]],
  ["an example in Latin-1", {
    ...PROGRAM,
    ".env.example": Buffer.from("# Clé\nTITLE=Shop\nPLACE=Café", "latin1"),
  }, ['TITLE = "Shop"', "!PLACE ="]],
  ["values for which the code has no default", {
    ...PROGRAM,
    "app.js":
      "const size = process.env.PAGE_SIZE || 20;\nconst title = process.env.TITLE;\napp.listen(process.env.APP_PORT);",
    ".env.example":
      "TITLE=Shop\nPAGE_SIZE=5\nAPP_DEBUG=true\nAPP_PORT=3000\nHTTP_ADDR=:3000\nAPP_URL=http://localhost:3000",
  }, [
    'TITLE = "Shop"',
    "!PAGE_SIZE",
    'APP_DEBUG = "false"',
    'APP_PORT = "{port}"',
    'HTTP_ADDR = "{host}:{port}"',
    "write its address into cell.toml: APP_URL",
  ]],
  ["no secret, placeholder, switch for developers or server of the laptop", {
    ...PROGRAM,
    "env.sample": "PAY_KEY=tiger\nCLIENT_ID=your-client-id\nSKIP_LOGIN=true\nSEARCH_URL=http://localhost:9200",
  }, ["!tiger", "!CLIENT_ID", "!SKIP_LOGIN", "!SEARCH_URL", "Nothing sets PAY_KEY"]],
  ["no empty password, public key or weak key, even if the code requires them", {
    ...FLASK,
    "settings.py": ["ADMIN_PASSWORD", "JWT_PUBLIC_KEY", "JWT_SIGNATURE"].map((name) => `A = config("${name}")`).join(
      "\n",
    ),
    ".env.example": "ADMIN_PASSWORD=\nJWT_PUBLIC_KEY=parrot\nJWT_SIGNATURE=mysecret",
  }, ["set shop ADMIN_PASSWORD", "set shop JWT_PUBLIC_KEY", "set shop JWT_SIGNATURE", "!parrot", "!mysecret"]],
  ["no mode for developers, and no open guard", {
    ...FLASK,
    "settings.py": 'A = config("SKIP_AUTH")',
    ".env.example": "SKIP_AUTH=true\nDEBUG=yes\nDEBUG_MODE=1\nGIN_MODE=debug\nAUTH_ENABLED=False\nRESET_DB=true",
  }, [
    'SKIP_AUTH = "false"',
    'DEBUG = "no"',
    'DEBUG_MODE = "0"',
    'GIN_MODE = "release"',
    'AUTH_ENABLED = "True"',
    'RESET_DB = "false"',
  ]],
  ["nothing that cell add writes", {
    ...FLASK,
    "requirements.txt": "flask\npsycopg",
    ".env.example": "DB_HOST=localhost\nDB_NAME=shop\nDB_SSLMODE=require\nDB_POOL_SIZE=5",
  }, ["cell add postgres", "!DB_HOST", "!DB_NAME", "!DB_SSLMODE", 'DB_POOL_SIZE = "5"']],
  ["the name of a Compose file's database", {
    ...FLASK,
    "compose.yml": { services: { db: { image: "postgres:18", env_file: ".env" } } },
    ".env.example": "POSTGRES_HOST=localhost\nPOSTGRES_DB=shop\nPOSTGRES_PASSWORD=",
  }, ['generated_secrets = ["POSTGRES_PASSWORD"]', 'POSTGRES_DB = "shop"', "!does not exist"]],
])("an example env file gives %s", (_, files, parts) => expectParts(importFiles(root, files), parts));

test.each<[string, Files, string[]]>([
  ["the fields of Pydantic", {
    ...FLASK,
    "config.py":
      "class S(BaseSettings):\n    secret_key: str\n    algorithm: str\n    pay_token: str\n    size: int = 1",
  }, ["cell secret set shop SECRET_KEY --new", 'ALGORITHM = "HS256"', "cell secret set shop PAY_TOKEN --new", "!SIZE"]],
  ["reads that a start always runs", {
    ...FLASK,
    "settings.py": 'A = config("SENDER")\nB = config("SIZE", default=1)\nif A:\n    C = os.environ["BUCKET"]',
  }, ["must settings.py:1", 'SENDER = ""', "!SIZE", "!BUCKET"]],
  ["the host name of Django in an image", {
    ...composed({}),
    "shop/settings.py": "ALLOWED_HOSTS = []",
  }, ["may shop/settings.py:1 Add your host name"]],
  ["the fields of a schema", {
    ...PROGRAM,
    "env.js":
      '  LEVEL: z.string(),\n  APP_KEY: Env.schema.string(),\n  SIZE: z.number().optional(),\nlog(env.LEVEL || "info")',
  }, ['LEVEL = ""', "long random text: cell secret set shop APP_KEY --new", "!SIZE"]],
  ["a signing key without a default", { ...PROGRAM, "app.js": "sign(process.env.JWT_SECRET)" }, [
    "must app.js:1",
    "cell secret set shop JWT_SECRET --new",
  ]],
])("a step asks for %s", (_, files, parts) => expectParts(importFiles(root, files), parts));

test.each<[string, Files, string[]]>([
  ["is copied if the code loads it", { "index.php": "<?php require 'config.php';", "config-sample.php": "" }, [
    "must index.php:1",
    'add "config.php" to [cell] files',
  ]],
  ["becomes the local ones that the code loads", {
    ...FLASK,
    "settings.py": "from .local_settings import *",
    "sample_settings.py": "",
  }, ["must settings.py:1", "local_settings.py, which is missing"]],
  ["is left alone otherwise", { ...FLASK, "nginx.conf.example": "", "config.example.yaml": "" }, ["!cp "]],
  ["may be called a demo", { ...FLASK, "a.py": 'open("app.sml")', "app-demo.sml": "" }, [
    "app.sml, which is missing",
  ]],
  ["is left alone beside its copy", { ...FLASK, "a.py": "import config", "config.py": "", "config.py.dist": "" }, [
    "!cp ",
  ]],
])("an example of settings %s", (_, files, parts) => expectParts(importFiles(root, files), parts));

test.each([true, false])("a signing key in .env is replaced if git has that file: %p", async (isCommitted) => {
  const files = { ...PROGRAM, ".env": "JWT_KEY=FlhTMdzn7V8KxvFU\nCOLOUR=red" };
  await Bun.write(join(root, ".env"), files[".env"]);
  await Bun.$`git init -q && git add -f ${isCommitted ? [".env"] : []}`.cwd(root).quiet();
  expectParts(importFiles(root, files), [
    `${isCommitted ? "" : "!"}cell secret set shop JWT_KEY --new`,
    `${isCommitted ? "" : "!"}--env-file .env --new; cell secret rm shop JWT_KEY`,
    "!shop COLOUR",
  ]);
});

test("a source and its folder are read as often among twelve programs as among two", () => {
  const readsAmong = (count: number): number[] => {
    const names = Array.from({ length: count }, (_, index) => `part${index}`);
    const services = Object.fromEntries(names.map((name) => [name, { build: name }]));
    const files = names.flatMap((name) => [[`${name}/Dockerfile`, "FROM node"], [`${name}/src/app.js`, "run();"]]);
    using text = spyOn(ProjectFolder.prototype, "exactText");
    using list = spyOn(ProjectFolder.prototype, "list");
    importFiles(`${root}${count}`, { "compose.yml": { services }, ...Object.fromEntries(files) });
    return [text, list].map(({ mock }) => mock.calls.filter(([path]) => path.startsWith("part0/src")).length);
  };
  const amongTwo = readsAmong(2);
  expect(amongTwo).not.toContain(0);
  expect(readsAmong(12)).toEqual(amongTwo);
});
