/** A database that trusts its own machine does not take the visitors of a public port for local clients. */
import { afterAll, beforeAll, describe, expect, setDefaultTimeout, test } from "bun:test";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { MINUTE, toCellError } from "../../lib/base/mod.ts";
import { ProcessTree } from "../../lib/host/sys/mod.ts";
import { addVisitorRoute } from "../../lib/host/sys/namespaces/mod.ts";
import { PortTargets } from "../../lib/service/program/port_targets.ts";
import { ProgramPort } from "../../lib/service/program/program_port.ts";
import { PROXY_METHODS } from "../../lib/service/proxy_protocol/mod.ts";
import { ENV } from "../data/databases/programs/database.ts";
import { lacksDatabases, postgresFolder, TOOLS } from "../data/databases/tools.ts";
import { until } from "../harness/mod.ts";
import { lacksServers, TOOLS as SERVERS } from "./tools.ts";

setDefaultTimeout(2 * MINUTE);

const PUBLIC = 5432;
/** PostgreSQL refuses to run as root. */
const AS_USER = ["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"];
const LOGIN = "\0\0\0\x17\0\x03\0\0user\0postgres\0\0";
const OPTIONS = ["--bind", "127.0.0.1", "--save", ""];
const VISITED = [
  [[], "-DENIED"],
  [["--rename-command", "CONFIG", ""], "-DENIED"],
  [["--requirepass", "sesame"], "-NOAUTH"],
  [["--protected-mode", "no"], "+PONG"],
] as const;

/** Starts a server, and returns its first answer to a visitor of its public port, or the error. */
async function visit(commandAt: (port: string) => string[], request: string): Promise<string> {
  const port = new ProgramPort(ProcessTree.below(process.pid), true);
  const targets = new PortTargets({ [PUBLIC]: "{port}" }, () => port);
  const { fn } = targets.handlers(port)[PROXY_METHODS.port]!;
  const server = Bun.spawn(commandAt(String(port.port)), {
    cwd: tmpdir(),
    env: ENV,
    stdout: "ignore",
    stderr: "ignore",
  });
  const ask = async (): Promise<string> => {
    const hasAnswer = Promise.withResolvers<void>();
    const input = async function* (): AsyncGenerator<Uint8Array> {
      yield Buffer.from(request, "latin1");
      await hasAnswer.promise;
    };
    try {
      const answers = (fn as (port: number, bytes: unknown) => AsyncIterable<Uint8Array>)(PUBLIC, input());
      for await (const bytes of answers) if (bytes.length > 0) return Buffer.from(bytes).toString("latin1");
      return "";
    } catch (error) {
      return toCellError(error).message;
    } finally {
      hasAnswer.resolve();
    }
  };
  try {
    let answer = "";
    await until(async () => !/ECONNREFUSED|starting up/.test(answer = await ask()), "the server");
    return answer;
  } finally {
    server.kill("SIGINT");
    await server.exited;
  }
}

describe.skipIf(process.getuid?.() !== 0 || lacksDatabases())("a visitor of a public port", () => {
  let folder: string;
  beforeAll(async () => {
    addVisitorRoute();
    folder = mkdtempSync(join(tmpdir(), "cell-trust-"));
    chmodSync(folder, 0o777);
    await Bun.$`${AS_USER} ${postgresFolder()}/initdb -D db -U postgres --locale C --no-sync`.cwd(folder).quiet();
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  test.each([
    ["trusts only its machine", "127.0.0.1/32 trust", "no pg_hba.conf entry"],
    ["trusts all of loopback", "127.0.0.0/8 trust", "no pg_hba.conf entry"],
    ["trusts its machine's addresses", "samehost trust", "no pg_hba.conf entry"],
    ["trusts its machine's subnets", "samenet trust", "no pg_hba.conf entry"],
    ["asks only others for a password", "127.0.0.1/32 trust\nhost all all all scram-sha-256", "SCRAM-SHA-256"],
  ])("is no local client without a password to a PostgreSQL that %s", async (_, rules, answer) => {
    const hba = join(folder, "pg_hba.conf");
    writeFileSync(hba, `host all all ${rules}\n`, { mode: 0o644 });
    const options = ["-D", join(folder, "db"), "-h", "127.0.0.1", "-k", "", "-F", `--hba_file=${hba}`];
    expect(await visit((port) => [...AS_USER, `${postgresFolder()}/postgres`, ...options, "-p", port], LOGIN))
      .toContain(answer);
  });

  test.each(VISITED)("gets from Redis with the options %j what a remote client gets", async (options, answer) => {
    const redis = [`${TOOLS.debian}/usr/bin/redis-server`, ...OPTIONS, ...options];
    expect(await visit((port) => [...redis, "--port", port], "PING\r\n")).toContain(answer);
  });

  test.skipIf(lacksServers()).each(VISITED)("gets the same from Valkey with %j", async (options, answer) => {
    const valkey = [`${SERVERS.valkey}/env/bin/valkey-server`, ...OPTIONS, ...options];
    expect(await visit((port) => [...valkey, "--port", port], "PING\r\n")).toContain(answer);
  });
});
