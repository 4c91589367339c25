import { orElse } from "../../base/mod.ts";
import type { ProjectFolder } from "../proposal/mod.ts";

/**
 * The folder into which `nest build` compiles `src`. A file such as `drizzle.config.ts` beside `src` moves it a level
 * down, where `nest start` looks too, but not the script `start:prod` of Nest's template.
 */
export function nestOutput(project: ProjectFolder): "dist" | "dist/src" {
  const texts = ["tsconfig.json", "tsconfig.build.json", "nest-cli.json"].map((name) => project.text(name) ?? "");
  if (texts.some((text) => /"(?:include|files|rootDir|builder)"|"webpack": *true/.test(text))) return "dist";
  const excluded = orElse(() => [...Object(Bun.JSONC.parse(texts[1] || texts[0]!)).exclude].map(String), []);
  const isCompiled = (name: string): boolean =>
    /^\w.*(?<!\.d)\.ts$/.test(name) && !excluded.some((glob) => new Bun.Glob(glob.replace(/^\.\//, "")).match(name));
  return project.list(".").some(isCompiled) ? "dist/src" : "dist";
}
