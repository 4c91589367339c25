import type { Database } from "../programs/database.ts";
import { redisAt } from "../programs/redis.ts";
import { programsOf } from "./tools.ts";

const PREFIX = `${programsOf("valkey")}/valkey`;

/** Valkey with the settings of Redis. Given the manifest, its checker rejects even a new base file, so it gets each file. */
export const valkey: Database = redisAt(`${PREFIX}-server`, async (folder) => {
  const manifest = await Bun.file(`${folder}/appendonly.aof.manifest`).text();
  for (const [, file, kind] of manifest.matchAll(/^file (\S+\.(rdb|aof)) .* type [bi]/gm)) {
    await Bun.$`${PREFIX}-check-${kind} ${folder}/${file}`.quiet();
  }
});
