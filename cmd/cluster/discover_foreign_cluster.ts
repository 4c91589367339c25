import { DHT_SERVICE, fetchRecord, type ForeignName } from "../../lib/service/federation/mod.ts";
import { openService } from "../../lib/service/mod.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, table } from "../terminal/table.ts";

const COLUMNS = leftColumns(["INSTANCE", "NODE", "SPECIES", "ENDPOINTS"]);

/** `cell discover --cluster KEY NAME` */
export async function discoverForeign(name: ForeignName, asJson: boolean): Promise<void> {
  const dht = openService(DHT_SERVICE);
  const { instances, relays } = await fetchRecord(dht, name).finally(() => dht.close());
  const found = instances.map((known) => ({ ...name, ...known, endpoints: [...known.endpoints, ...relays] }));
  if (asJson) return await printJson(found);
  const rows = found.map((
    { instance, nodeId, species, endpoints },
  ) => [instance, nodeId.slice(0, 8), species, endpoints.join(" ")]);
  await printLines(table(COLUMNS, rows));
}
