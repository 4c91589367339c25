import { cpSync, existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/missing_tools.ts";
import { installTool, run } from "../../harness/install_tool.ts";
import { BASE, type Recipe, RECIPES } from "./debian_recipes.ts";

const FOLDER = join(import.meta.dir, "../../../node_modules/.cache/cell-debian-images");
/** Large dependencies that serve only the installation, or PostgreSQL's compiler of queries. */
const UNNEEDED =
  /perl|^(?:libllvm|libz3|locales|libc-l10n|dpkg|debconf|passwd|iproute2|usrmerge|postgresql-(?:client-)?common)/;

/** The OCI folder of an image that `installDebianImages` has built. Tests share it, and must not change it. */
export function debianImage(name: keyof typeof RECIPES): string {
  return join(FOLDER, name);
}

/** Whether tests are skipped because the images are not built. */
export function lacksDebianImages(): boolean {
  return !existsSync(join(FOLDER, "installed")) && skipsWithout("the images of test/images/install_tools.ts");
}

/** Builds images with apt-get, dpkg-deb and umoci, unless they exist. It installs no package, and needs no root. */
export async function installDebianImages(
  recipes: Record<string, Recipe> = RECIPES,
  path: string = FOLDER,
): Promise<void> {
  if (lacksTools("apt-get")) return;
  await installTool(path, "umoci", [JSON.stringify([BASE, recipes]), UNNEEDED.source], async (folder) => {
    const base = join(folder, "base");
    await run(["umoci", "init", "--layout", base], folder);
    await run(["umoci", "new", "--image", `${base}:latest`], folder);
    const inBase = await addLayer(base, BASE, []);
    for (const [name, recipe] of Object.entries(recipes)) {
      cpSync(base, join(folder, name), { recursive: true });
      await addLayer(join(folder, name), recipe, inBase);
    }
    await run(["chmod", "-R", "a+rX", folder], folder);
  });
}

/** Adds a recipe's packages with those of their dependencies that are not `present`. Returns their names. */
async function addLayer(layout: string, recipe: Recipe, present: readonly string[]): Promise<string[]> {
  const work = `${layout}.work`;
  const root = `${layout}.work/root`;
  const image = `${layout}:latest`;
  mkdirSync(root, { recursive: true });
  const onEmptySystem = ["-o", "Dir::State::status=/dev/null", "-o", "Dir::Cache::pkgcache="];
  const plan = await run([
    "apt-get",
    "--simulate",
    ...onEmptySystem,
    "install",
    "--no-install-recommends",
    ...recipe.packages,
  ], work);
  const packages = [...plan.matchAll(/^Inst (\S+)/gm)].map(([, name]) => name!)
    .filter((name) => !present.includes(name) && !UNNEEDED.test(name));
  await run(["apt-get", "-qq", "download", ...packages], work);
  for (const file of readdirSync(work).filter((name) => name.endsWith(".deb"))) {
    await run(["dpkg-deb", "--extract", file, root], work);
  }
  await run(["sh", "-ec", `rm -rf usr/share/doc usr/share/man usr/share/locale\n${recipe.setUp}`], root);
  const config = [...recipe.config];
  if (recipe.entrypoint !== undefined) {
    writeFileSync(join(root, "entrypoint.sh"), `#!/bin/sh -e${recipe.entrypoint}\n`, { mode: 0o755 });
    config.push("entrypoint=/entrypoint.sh");
  }
  await run(["tar", "--create", "--file=layer.tar", "--owner=0", "--group=0", "--directory", root, "."], work);
  await run(["umoci", "raw", "add-layer", "--image", image, "layer.tar"], work);
  await run(["umoci", "config", "--image", image, ...config.map((option) => `--config.${option}`)], work);
  rmSync(work, { recursive: true });
  return packages;
}
