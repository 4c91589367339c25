/**
 * Unpacks Debian's Redis, MariaDB and etcd, builds a server around bbolt, and downloads Django. It installs no system package.
 *
 * @takes 60 seconds
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { installTool, run, unpackDebianPackages } from "../../harness/install_tool.ts";
import { TOOLS } from "./tools.ts";

const SERVERS = [
  "redis-server",
  "redis-tools",
  "mariadb-server-core",
  "mariadb-client-core",
  "etcd-server",
  "etcd-client",
];
const DJANGO = ["python3-django", "python3-asgiref", "python3-sqlparse", "python3-psycopg2"];
const BOLT = "go.etcd.io/bbolt@v1.5.1";
const BOLT_SERVER = readFileSync(join(import.meta.dir, "programs/bolt_server.go"), "utf8");

await installTool(TOOLS.debian, "apt-get", SERVERS, (folder) => unpackDebianPackages(SERVERS, folder));
await installTool(TOOLS.django, "apt-get", DJANGO, (folder) => unpackDebianPackages(DJANGO, folder));
await installTool(TOOLS.bolt, "go", [BOLT, BOLT_SERVER], async (folder) => {
  writeFileSync(join(folder, "main.go"), BOLT_SERVER);
  for (const step of [["mod", "init", "server"], ["get", BOLT], ["build", "-buildvcs=false"]]) {
    await run(["go", ...step], folder);
  }
});
