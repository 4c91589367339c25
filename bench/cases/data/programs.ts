import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { SECOND } from "../../../lib/base/mod.ts";
import {
  type Case,
  type CaseContext,
  compare,
  freePort,
  interleave,
  type Measurement,
  skipsWithout,
} from "../../harness/mod.ts";
import { until } from "../consensus/mod.ts";
import { DataCluster, NORMAL, startCaller } from "./data_cluster.ts";

const CALLERS = 64;
const TABLE = "CREATE TABLE IF NOT EXISTS rows (text)";

/** By interpreter, a web server that runs `setUp`, and inserts a row of 100 bytes for each request. */
const PROGRAMS: Readonly<Record<string, (setUp: string) => string>> = {
  python3: (setUp) =>
    `import os, sqlite3, threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
db = sqlite3.connect("rows.db", check_same_thread=False, isolation_level=None)
db.executescript("${setUp}")
lock = threading.Lock()
class Rows(BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        with lock: db.execute("INSERT INTO rows VALUES (?)", [body.ljust(100)])
        self.send_response_only(200)
        self.send_header("Content-Length", len(body))
        self.end_headers()
        self.wfile.write(body)
ThreadingHTTPServer.request_queue_size = ${CALLERS}
ThreadingHTTPServer((os.environ["HOST"], int(os.environ["PORT"])), Rows).serve_forever()
`,
  node: (setUp) =>
    `const db = new (require("node:sqlite").DatabaseSync)("rows.db");
db.exec("${setUp}");
const insert = db.prepare("INSERT INTO rows VALUES (?)");
require("node:http").createServer((request, response) => request.on("data", (body) => {
  insert.run(String(body).padEnd(100));
  response.end(body);
})).listen(process.env.PORT, process.env.HOST);
`,
};

/** Programs in other languages, which make their own syncs. */
export const programs: Case = {
  name: "data-programs",
  summary: "writes of Python and Node programs with three copies, with SQLite's defaults and with WAL and NORMAL",
  needsBinary: true,
  async measure(context) {
    const cluster = await DataCluster.start(context, 3);
    const measurements: Measurement[] = [];
    for (const [interpreter, source] of Object.entries(PROGRAMS)) {
      if (skipsWithout(context, interpreter)) continue;
      const samples = await interleave(
        { warmUps: 2, rounds: 7 },
        await start(context, cluster, `${interpreter}-defaults`, interpreter, source(TABLE)),
        await start(context, cluster, `${interpreter}-normal`, interpreter, source(`${NORMAL} ${TABLE}`)),
      );
      const metric = `${CALLERS} callers, ${interpreter}, defaults`;
      measurements.push(
        compare(samples, { metric, unit: "writes/s", reference: "NORMAL", target: { ratioMin: 0.25 } }),
      );
    }
    return measurements;
  },
};

/** Deploys a program. The result measures its writes a second, through `cell forward` on its owner. */
async function start(
  { resources, binary }: CaseContext,
  cluster: DataCluster,
  service: string,
  interpreter: string,
  source: string,
): Promise<() => Promise<number>> {
  const folder = resources.temporaryDirectory();
  const settings =
    `[cell]\nname = "${service}"\ncommand = ["${interpreter}", "app"]\n[cell.tcp]\n[cell.data]\ncopies = 3\n`;
  writeFileSync(join(folder, "app"), source);
  writeFileSync(join(folder, "cell.toml"), settings);
  await cluster.homes[0]!.cell("deploy", folder);
  const owner = await cluster.untilInSync(service);
  const port = String(freePort());
  resources.start([binary, "forward", service, port], { env: { CELL_HOME: owner.home } });
  const post = (): Promise<Response> => fetch(`http://127.0.0.1:${port}`, { method: "POST", body: "{}" });
  await until(`the port of ${service}`, () => post().catch(() => undefined));
  const client = await startCaller(owner, port, "http_client.ts");
  return () => client.callsPerSecond(CALLERS, SECOND);
}
