import { expect } from "bun:test";
import type { Database } from "../programs/database.ts";
import { programsOf, toolFolder } from "./tools.ts";

const ACCOUNTS = 200;
const OPTIONS = "--dbpath . --bind_ip 127.0.0.1 --nounixsocket --wiredTigerCacheSizeGB 0.25 --syncdelay 1 --quiet " +
  "--setParameter diagnosticDataCollectionEnabled=false";

/** A single MongoDB whose clients wait for the journal. It has no transactions, so one document holds an id and its sum. */
export const mongodb: Database = {
  command: (port) => [`${programsOf("mongodb")}/mongod`, `--port=${port}`, ...OPTIONS.split(" ")],
  // It rotates its log.
  signal: "SIGUSR1",
  async connect(port) {
    (await Bun.connect({ hostname: "127.0.0.1", port, socket: { data() {} } })).end();
    const { MongoClient } = await import(`${toolFolder("mongodb-client")}/node_modules/mongodb/lib/index.js`);
    const client = await MongoClient.connect(`mongodb://127.0.0.1:${port}/?journal=true&serverSelectionTimeoutMS=5000`);
    const database = client.db("app");
    const accounts = database.collection("accounts");
    await accounts.createIndex({ ids: 1 });
    return {
      add: (id) =>
        accounts.updateOne({ _id: id * 37 % ACCOUNTS }, { $inc: { balance: 1 }, $push: { ids: id } }, { upsert: true }),
      chores: [
        () => client.db("admin").command({ fsync: 1 }),
        () => database.command({ compact: "accounts", force: true }),
        () => accounts.createIndex({ balance: 1 }).then((name: string) => accounts.dropIndex(name)),
        () => accounts.updateMany({}, { $set: { pad: crypto.randomUUID().repeat(30) } }),
      ],
      async read() {
        expect(await database.command({ validate: "accounts", full: true })).toMatchObject({ valid: true, errors: [] });
        const all: { ids: number[]; balance: number }[] = await accounts.find().toArray();
        return { ids: all.flatMap(({ ids }) => ids), sum: all.reduce((sum, { balance }) => sum + balance, 0) };
      },
      close: () => client.close(true),
    };
  },
};
