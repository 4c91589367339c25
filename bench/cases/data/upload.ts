import { MS, SECOND } from "../../../lib/base/mod.ts";
import { type Case, type LoadClient, type Measurement, percentile } from "../../harness/mod.ts";
import { DataCluster, LINE_BITS_PER_SECOND, NORMAL, startCaller, startLine } from "./data_cluster.ts";

const UPLOAD_BYTES = 300e6;
const BYTES_PER_MS = LINE_BITS_PER_SECOND / 2 / 8 / SECOND;
const SERIES_CALLS = 10;
const PAUSE_MS = 20 * MS;

/** `greet` writes and reads in turn. The upload is not in append mode, so Cell has to compare it before each answer. */
const SOURCE = `import { Database } from "bun:sqlite";
import { randomBytes } from "node:crypto";
import { open } from "node:fs/promises";
const db = new Database("rows.db");
db.run("${NORMAL} CREATE TABLE IF NOT EXISTS rows (text)");
let calls = 0;
export function greet({ name }: { name: string }): { greeting: string } {
  if (calls++ % 2 === 0) db.run("INSERT INTO rows VALUES (?)", [name.padEnd(100)]);
  else db.query("SELECT text FROM rows LIMIT 1").get();
  return { greeting: "Hello, " + name + "!" };
}
export async function upload(): Promise<void> {
  const [file, startMs] = [await open("upload", "w"), performance.now()];
  for (let bytes = 0; bytes < ${UPLOAD_BYTES};) {
    bytes += (await file.write(randomBytes(64_000))).bytesWritten;
    await Bun.sleep(Math.max(0, startMs + bytes / ${BYTES_PER_MS} - performance.now()));
  }
  await file.close();
}
`;

/** The calls go on until the upload has been closed and answered. */
export const upload: Case = {
  name: "data-upload",
  summary: "small reads and writes during an upload of 300 MB at half the rate of a line of 30 ms and 100 Mbit/s",
  needsBinary: true,
  async measure(context) {
    await using wan = await startLine(context);
    if (wan === undefined) return [];
    const owner = await (await DataCluster.onLine(context, wan)).deploy("rows", SOURCE);
    const caller = await startCaller(owner, "rows");
    const before = await callsMsDuring(caller, Bun.sleep(5 * SECOND));
    const during = await callsMsDuring(caller, owner.cell("call", "rows", "upload", "--timeout", "100s"));
    const measurement = (metric: string, share: number): Measurement => ({
      metric,
      unit: "ms",
      value: percentile(during, share),
      reference: "before the upload",
      referenceValue: percentile(before, share),
    });
    return [{ ...measurement("p99 of a call", 0.99), target: { valueMax: SECOND } }, measurement("longest call", 1)];
  },
};

async function callsMsDuring(caller: LoadClient, work: Promise<unknown>): Promise<number[]> {
  const micros: number[] = [];
  let isDone = false;
  const call = async (): Promise<void> => {
    while (!isDone) micros.push(...await caller.timeEach(SERIES_CALLS, PAUSE_MS));
  };
  await Promise.all([call(), work.finally(() => isDone = true)]);
  return micros.map((one) => one / 1000);
}
