/**
 * Stands in for the worker of the service "busy" and for its agent, in a folder with the pipe `rows-journal`. The kernel
 * refuses to sync a pipe, so only a skipped sync succeeds. It prints which ones do.
 */
import { fsyncSync, openSync } from "node:fs";
import { succeeds } from "../../../base/mod.ts";
import { SyncPermit } from "../../../host/home/mod.ts";
import { SyncDeferrer } from "../mod.ts";

const BUSY_ROUND = { commits: 1000, databaseBytes: 0 };
const journal = openSync("rows-journal", "r+");
const isSkipped = (): boolean => succeeds(() => fsyncSync(journal));
const permit = new SyncPermit("busy");
const exit = (): never => process.exit(1);
const deferrer = new SyncDeferrer({ service: "busy", folder: ".", exclude: [], log: console.error, exit });

await deferrer.onRound(BUSY_ROUND);
const asks = permit.isAsked;
const beforeGrant = isSkipped();
permit.grant();
await deferrer.onRound(BUSY_ROUND);
permit.grant();
const granted = isSkipped();
const inChild = Bun.spawnSync(["sync", "rows-journal"], { stderr: "ignore" }).success;
permit.revoke();
console.log(JSON.stringify({ asks, beforeGrant, granted, inChild, revoked: isSkipped() }));
