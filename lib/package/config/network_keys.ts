/** The keys of a service in an application with `network = "shared"`. */
import { type CellKey, cellKey, fromText, isTable, listOf, type ValueType } from "../../host/toml/mod.ts";
import type { PeerNames } from "../../service/proxy_protocol/mod.ts";

const NAMES_MAX = 32;

/** Docker's names may have underscores, which a host name may not. */
function names(example: string): ValueType<string[]> {
  const read = fromText((text) => /^\w[\w-]{0,62}(?:\.\w[\w-]{0,62}){0,7}$/.exec(text.trim().toLowerCase())?.[0]);
  return listOf({ expected: `a list of at most ${NAMES_MAX} names such as ${example}`, read }, NAMES_MAX);
}

/** The deploying command reads these keys of all services, and gives each package its `PEERS_KEY`. */
export const NETWORK_KEYS = {
  aliases: cellKey("cell.aliases", "0.1.0", names('["my_db"]'), {
    doc: "Further host names of the service in its application's [shared network](../services/shared-network.md).",
  }),
  networks: cellKey("cell.networks", "0.1.0", names('["back"]'), {
    unset: '`["default"]`',
    doc:
      "In a [shared network](../services/shared-network.md), the service reaches only the services that share one of these networks.",
  }),
};

const PEERS: ValueType<PeerNames> = {
  expected: "a table of lists of names",
  read: (value) => isTable(value) && Object.values(value).every(Array.isArray) ? value as PeerNames : undefined,
};

/** The setting of a manifest that stands for `[app] network`. No `cell.toml` has it in this form. */
export const PEERS_KEY: CellKey<PeerNames> = cellKey("app.network", "0.4.0", PEERS, {
  doc: "The services that this one reaches, with their host names.",
});
