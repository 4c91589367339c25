import { existsSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { lacksRegistry, type Recipe, RECIPES, type TestRegistry } from "../../images/kit/mod.ts";

/** The folder with an OCI folder for each recipe. */
export const IMAGES_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-added-images");

/** Stand-ins for the official images of these names, with their folders and variables. */
export const IMAGE_RECIPES: Record<string, Recipe> = {
  "postgres-17": postgres(17, "/var/lib/postgresql/data", "/var/lib/postgresql/data"),
  "postgres-18": postgres(18, "/var/lib/postgresql", "/var/lib/postgresql/18/docker"),
  "redis-7": RECIPES.redis,
};

function postgres(major: number, volume: string, data: string): Recipe {
  return {
    packages: ["netbase"],
    setUp: `
      micromamba create -qy -p "$PWD/usr/local" --relocate-prefix /usr/local -c conda-forge postgresql=${major}
      rm -rf usr/local/include usr/local/conda-meta usr/local/lib/*.a
      mkdir -p run/postgresql var/lib/postgresql
      echo "listen_addresses = '*'" >>usr/local/share/postgresql.conf.sample`,
    entrypoint: `\nmkdir -p "$PGDATA"${RECIPES.postgres.entrypoint}`,
    config: ["cmd=postgres", `env=PGDATA=${data}`, "exposedports=5432/tcp", `volume=${volume}`, "stopsignal=SIGINT"],
  };
}

/** Whether tests are skipped because they could not run these images from a registry. */
export function lacksImages(): boolean {
  return process.platform !== "linux" || lacksTools("bwrap") || lacksRegistry() ||
    (!existsSync(join(IMAGES_FOLDER, "installed")) && skipsWithout("the images of test/import/add/install_tools.ts"));
}

/** Pushes the stand-in for the image that a `cell.toml` names, and makes the file name that one. */
export async function useStandIn(registry: TestRegistry, path: string): Promise<void> {
  const text = await Bun.file(path).text();
  const image = /^image = "(.*)"/m.exec(text)![1]!;
  const reference = await registry.push(join(IMAGES_FOLDER, image.replace(":", "-")), `public/${image}`);
  await Bun.write(path, text.replace(`"${image}"`, `"${reference}"`));
}
