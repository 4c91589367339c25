import { counted } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand, type Program } from "../command/command.ts";
import { say } from "../terminal/stderr.ts";
import { withDht } from "./open_dht.ts";
import { printJson } from "../terminal/stdout.ts";

/** `cell dht join` */
export function joinCommand(program: Program): AnyCommand {
  return createSubcommand("join", "enter the network of other nodes", {
    description: "Have the running node enter the network of other nodes. It remembers the nodes that it finds.",
    examples: [
      ["cell dht join 192.0.2.7:9045", "cell dht stats shows the port there"],
      ["cell dht join dht.example.org", "the port is 9045 unless it is given"],
    ],
  })
    .argument("<address...>", "HOST:PORT")
    .option("--json", "print { nodes }, how many it knows")
    .action(async (addresses, { json }) => {
      const { nodes } = await withDht(program, undefined, (dht) => dht.join({ addresses }));
      if (json) await printJson({ nodes });
      say(`joined: this node knows ${counted(nodes, "other")}`);
    });
}
