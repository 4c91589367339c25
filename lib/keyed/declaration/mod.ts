/** The rules of `keyedDatabase` that hold for files and for a test's databases in memory alike. It does not load SQLite. */
export { checkedMigrations, endTransaction, hasUnfinishedWrite, liveRun, prepareDatabase } from "./database_rules.ts";
