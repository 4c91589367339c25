/** Three PostgreSQL servers under Patroni with its shortest settings, and synchronous standbys. Its etcd does not die. */
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { orElse } from "../../../lib/base/mod.ts";
import { postgresFolder } from "../../../test/data/databases/tools.ts";
import { CACHE_DIRECTORY, type CaseContext, condaProgram, freePort, runTool } from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { AS_USER } from "./deploy_postgres.ts";
import { postgresOutageSecs } from "./outage.ts";

const PACKAGE = "patroni[etcd3,psycopg2-binary]==4.1.6";
/** Patroni raises lower times to these. */
const SHORTEST = { ttl: 20, loop_wait: 1, retry_timeout: 3 };

async function installPatroni({ progress }: CaseContext): Promise<string> {
  const folder = join(CACHE_DIRECTORY, "patroni");
  const program = join(folder, "bin/patroni");
  if (existsSync(program)) return program;
  progress(`installing ${PACKAGE}`);
  await runTool(["python3", "-m", "venv", folder], "/");
  await runTool([join(folder, "bin/pip"), "install", "--quiet", PACKAGE], "/");
  return program;
}

function descendantsOf(pid: number): number[] {
  const children = orElse(() => readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"), "").match(/\d+/g) ?? [];
  return [pid, ...children.map(Number).flatMap(descendantsOf)];
}

/** See `postgresOutageSecs`. The client knows both standbys, so no proxy has to notice the new primary. */
export async function patroniOutageSecs(context: CaseContext): Promise<number> {
  const { resources } = context;
  const patroni = await installPatroni(context);
  const top = resources.temporaryDirectory();
  const etcd = `127.0.0.1:${freePort()}`;
  resources.start([
    await condaProgram("etcd", "etcd=3.4"),
    ...["--data-dir", join(top, "etcd"), "--listen-peer-urls", "http://127.0.0.1:0"],
    ...["--listen-client-urls", `http://${etcd}`, "--advertise-client-urls", `http://${etcd}`],
  ]);
  const start = async (name: string) => {
    const port = freePort();
    const api = `127.0.0.1:${freePort()}`;
    const folder = join(top, name);
    // JSON is YAML.
    writeFileSync(
      `${folder}.yml`,
      JSON.stringify({
        scope: "bench",
        name,
        restapi: { listen: api, connect_address: api },
        etcd3: { host: etcd },
        watchdog: { mode: "off" },
        bootstrap: {
          dcs: { ...SHORTEST, synchronous_mode: true, synchronous_node_count: 2 },
          initdb: [{ locale: "C" }],
        },
        postgresql: {
          listen: `127.0.0.1:${port}`,
          connect_address: `127.0.0.1:${port}`,
          data_dir: folder,
          bin_dir: postgresFolder(),
          pgpass: `${folder}.pgpass`,
          authentication: { superuser: { username: "postgres" }, replication: { username: "postgres" } },
          pg_hba: ["host all all 127.0.0.1/32 trust", "host replication all 127.0.0.1/32 trust"],
          parameters: { unix_socket_directories: "" },
          basebackup: { checkpoint: "fast" },
        },
      }),
    );
    const program = resources.start([...AS_USER, patroni, `${folder}.yml`]);
    const role = name === "first" ? "primary" : "synchronous";
    await until(`Patroni's ${role} server`, () => {
      program.assertRunning();
      return fetch(`http://${api}/${role}`).then(({ ok }) => ok || undefined, () => undefined);
    });
    return { port, folder, program };
  };
  const primary = await start("first");
  const standbys = await Promise.all(["second", "third"].map(start));
  const secs = await postgresOutageSecs(context, {
    port: primary.port,
    laterPorts: standbys.map(({ port }) => port),
    pids: () => [
      primary.program.pid,
      ...descendantsOf(parseInt(readFileSync(join(primary.folder, "postmaster.pid"), "utf8"))),
    ],
  });
  await Promise.all([primary, ...standbys].map(({ program }) => program.stop()));
  return secs;
}
