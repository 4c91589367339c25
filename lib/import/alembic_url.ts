import { dirname } from "node:path";
import { positionOf, readSources } from "./languages/mod.ts";
import type { ProjectFolder, Todo } from "./proposal/mod.ts";

const FIXED_URL = /^sqlalchemy\.url *= *(?:postgres|mysql|mariadb)[^\s%]*$/m;
/** Matches an `env.py` that takes the URL from elsewhere. */
const OWN_URL = /set_(?:main|section)_option|\[["']sqlalchemy\.url["']\] *=|create_(?:async_)?engine\(|environ|getenv/;

/** Names a fixed URL in `alembic.ini`. The deployed database has a generated password, so the migration would fail. */
export function alembicUrlTodos(project: ProjectFolder): Todo[] {
  const sources = readSources(project, /(?:^|\/)(?:alembic\.ini|env\.py)$/);
  return sources.filter(({ text }) => FIXED_URL.test(text)).flatMap((settings) => {
    const folder = dirname(settings.path);
    const script = sources.find(({ path, text }) =>
      (folder === "." || path.startsWith(`${folder}/`)) && path.endsWith(".py") && text.includes("engine_from_config(")
    );
    if (script === undefined || OWN_URL.test(script.text)) return [];
    return {
      text: "Alembic connects with this fixed URL, and the deployed database has another password. " +
        `In ${script.path}, add below the line that sets config:`,
      lines: ["import os", 'config.set_main_option("sqlalchemy.url", os.environ["DATABASE_URL"].replace("%", "%%"))'],
      at: positionOf([settings], FIXED_URL),
      isEssential: true,
    };
  });
}
