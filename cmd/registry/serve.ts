import { PORT_MAX, UsageError } from "../../lib/base/mod.ts";
import { isHost, NETWORK_DEFAULTS, nodeFile, readNodeFile } from "../../lib/host/home/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { countWithin } from "../options/parse_count.ts";
import { say } from "../terminal/stderr.ts";

const PORT = 9046;

/** `cell registry serve` */
export function serveCommand(): AnyCommand {
  return createSubcommand("serve", "offer this node's packages outside the cluster", {
    description: "Offer the published and installed packages of this node to machines outside of the cluster, " +
      "read-only, until SIGTERM or Ctrl-C. The role dht on this machine announces them.",
    examples: [
      ["cell deploy dht --public && cell registry serve", "a mirror for everybody"],
      ["cell registry serve --host 192.168.1.5", "in one network"],
    ],
    notes: "Everybody who reaches the port and knows an author's key can read that author's\n" +
      "packages and sources, also those of a private repository. Services that were\n" +
      "deployed from files are never offered.",
  })
    .option("--host <address>", "listen here (default: as the node)", parseHost)
    .option("--port <number>", `TCP; 0 for any (default: ${PORT})`, countWithin(0, PORT_MAX))
    .action(async ({ host = (readNodeFile(nodeFile())?.network ?? NETWORK_DEFAULTS).host, port }) => {
      const { announceToDht, startItemServer } = await import("../../lib/registry/mod.ts");
      const ending = new AbortController();
      for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => ending.abort());
      await using server = startItemServer({ host, port: port ?? PORT, log: say });
      say(`offering this node's packages at ${host}, port ${server.port}`);
      await announceToDht(server.port, ending.signal, say);
    });
}

function parseHost(text: string): string {
  const host = text.replace(/^\[(.*)\]$/, "$1");
  if (isHost(host)) return host;
  throw new UsageError(`--host: expected an address of this machine without a port, found ${JSON.stringify(text)}`);
}
