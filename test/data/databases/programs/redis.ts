import { until } from "../../../harness/mod.ts";
import { TOOLS } from "../tools.ts";
import { type Database, ENV } from "./database.ts";

const ADD = "redis.call('SADD', 'ledger', ARGV[1]); return redis.call('INCR', 'sum')";

/** Redis with a sync for each write, whose log is rewritten all the time. */
export function redisAt(server: string, check: (logFolder: string) => Promise<unknown>): Database {
  return {
    command: (port) => [
      server,
      ...`--port ${port} --bind 127.0.0.1 --appendonly yes --appendfsync always --hz 100`.split(" "),
    ],
    // Each signal that it handles ends it.
    signal: "SIGCONT",
    async connect(port) {
      const client = new Bun.RedisClient(`redis://127.0.0.1:${port}`, { autoReconnect: false });
      await client.get("sum").catch((error: unknown) => (client.close(), Promise.reject(error)));
      const inBackground = (command: string) => async (): Promise<void> => {
        await client.send(command, []);
        await until(async () => !/_in_progress:1/.test(await client.send("INFO", ["persistence"])), command);
      };
      return {
        add: (id) => client.send("EVAL", [ADD, "0", String(id)]),
        chores: ["BGREWRITEAOF", "BGREWRITEAOF", "BGSAVE"].map(inBackground),
        async read(folder) {
          await check(`${folder}/appendonlydir`);
          return { ids: (await client.smembers("ledger")).map(Number), sum: Number(await client.get("sum")) };
        },
        close: () => client.close(),
      };
    },
  };
}

/** Debian's Redis. */
export const redis: Database = redisAt(
  `${TOOLS.debian}/usr/bin/redis-server`,
  (folder) => Bun.$`${TOOLS.debian}/usr/bin/redis-check-aof ${folder}/appendonly.aof.manifest`.env(ENV).quiet(),
);
