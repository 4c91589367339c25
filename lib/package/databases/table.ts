import type { WrittenSettings } from "../../host/toml/mod.ts";
import { programSettings } from "../config/mod.ts";
import type { Database } from "./database.ts";
import { MARIADB } from "./mariadb.ts";
import { imageName } from "./image_names.ts";
import { POSTGRES } from "./postgres.ts";
import { REDIS } from "./redis.ts";

/** The table of databases. */
export const DATABASES: readonly Database[] = [POSTGRES, MARIADB, REDIS];

/**
 * Returns the database that a manifest or a `cell.toml` runs; undefined for any other service. An image with another
 * name counts if it has the server's port and a volume, which a proxy such as PgBouncer lacks.
 */
export function databaseOf(written: { readonly settings?: WrittenSettings }): Database | undefined {
  const { image, isTcp } = programSettings(written);
  if (image === undefined || !isTcp) return undefined;
  const name = imageName(image.reference);
  return DATABASES.find(({ images }) => new RegExp(`(?:^|/)${images.source}`).test(name)) ??
    DATABASES.find(({ port }) => port === image.port && image.volumes.length > 0);
}
