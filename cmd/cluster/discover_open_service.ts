import { OpenDirectory, resolveOpen } from "../../lib/service/federation/mod.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, table } from "../terminal/table.ts";

const COLUMNS = leftColumns(["HOST", "ADDRESS", "RTT"]);

/** `cell discover AUTHOR/SERVICE`: the vouched hosts that answer, the nearest first. */
export async function discoverOpen(name: string, asJson: boolean): Promise<void> {
  const directory = new OpenDirectory(name, () => resolveOpen(name, true));
  await directory.find(name, "everywhere").finally(() => directory.close());
  const hosts = directory.hosts.map((host) => ({ ...host, rttMs: Math.round(host.rttMs * 10) / 10 }));
  if (asJson) return await printJson(hosts);
  await printLines(table(COLUMNS, hosts.map(({ key, address, rttMs }) => [key, address, `${rttMs} ms`])));
}
