import { test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { expectParts, type Files, importFiles } from "./testing/import_files.ts";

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
    "!OIDC_CLIENT_SECRET",
    "!cache JWT_SECRET",
  ]],
  ["a program", { ...PROGRAM, ".env.sample": "SESSION_SECRET=cat" }, ["cell secret set shop SESSION_SECRET --new"]],
  ["a service that has the variable", composed({ environment: ["JWT_SECRET=a"] }), ["!.example.env:2"]],
  ["a program with an env file", { ...PROGRAM, ".env": "A=1", ".env.example": EXAMPLE }, ["!JWT_SECRET"]],
])("the signing key of an example env file, for %s", (_, files, parts) => expectParts(importFiles(root, files), parts));
