import { test } from "bun:test";
import { join } from "node:path";
import { eachInFolder } from "../base/testing/mod.ts";
import { expectParts, type Files, importFiles } from "./testing/import_files.ts";

let root: string;
eachInFolder((folder) => root = join(folder, "shop"));

const PROJECT = {
  "compose.yml": { services: { web: { build: "./api", ports: ["80:80"] } } },
  "api/Dockerfile": "FROM python\nCOPY . .",
  "api/alembic.ini": "[alembic]\nsqlalchemy.url = postgresql://shop:hunter2@db/shop",
  "api/migrations/env.py": "from alembic import context\nengine_from_config(context.config.get_section('alembic'))",
};

test.each<[string, Files, string[]]>([
  ["a server's is named", PROJECT, ["must api/alembic.ini:2", "api/migrations/env.py", "set_main_option", "!hunter2"]],
  ["one that env.py replaces is not", {
    ...PROJECT,
    "api/migrations/env.py": `${PROJECT["api/migrations/env.py"]}\nconfig.set_main_option("sqlalchemy.url", url)`,
  }, ["!alembic.ini:2"]],
  ["a file's is not", { ...PROJECT, "api/alembic.ini": "[alembic]\nsqlalchemy.url = sqlite:///a.db" }, [
    "!alembic.ini:2",
  ]],
])("of Alembic's fixed URLs, %s", (_, files, parts) => expectParts(importFiles(root, files), parts));
