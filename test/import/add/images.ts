import { existsSync } from "node:fs";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../../lib/base/testing/mod.ts";
import { lacksRegistry, type Recipe, RECIPES, type TestRegistry } from "../../images/kit/mod.ts";

/** The folder with an OCI folder for each recipe. */
export const IMAGES_FOLDER: string = join(import.meta.dir, "../../../node_modules/.cache/cell-added-images");

/** Stand-ins for the official images of these names, with their folders and variables. */
export const IMAGE_RECIPES: Record<string, Recipe> = {
  "postgres-15": postgres(15, "/var/lib/postgresql/data", "/var/lib/postgresql/data"),
  "postgres-18": postgres(18, "/var/lib/postgresql", "/var/lib/postgresql/18/docker"),
  "redis-7": RECIPES.redis,
  "mariadb-10.11": {
    packages: ["mariadb-server", "mariadb-client"],
    setUp: `
      rm -rf etc/mysql && mkdir -p etc/mysql run/mysqld var/lib/mysql
      printf '[client-server]\\nsocket = /run/mysqld/mysqld.sock\\n[mariadbd]\\nskip-name-resolve\\n' >etc/mysql/my.cnf
      printf 'datadir = /var/lib/mysql\\ninnodb-log-file-size = 4M\\nuser = root\\n' >>etc/mysql/my.cnf`,
    entrypoint: `
      if [ "$1" = mariadbd ] && [ ! -e /var/lib/mysql/mysql ]; then
        mariadb-install-db --force --cross-bootstrap --skip-test-db --auth-root-authentication-method=normal >/dev/null
        mariadbd --bootstrap <<SQL
DELETE FROM mysql.global_priv WHERE User = 'root' AND Host <> 'localhost';
FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
CREATE DATABASE $MARIADB_DATABASE;
CREATE USER $MARIADB_USER IDENTIFIED BY '$MARIADB_PASSWORD';
GRANT ALL ON $MARIADB_DATABASE.* TO $MARIADB_USER;
SQL
      fi
      exec "$@"`,
    config: ["cmd=mariadbd", "exposedports=3306/tcp", "volume=/var/lib/mysql"],
  },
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
