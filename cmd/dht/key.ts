import { formatPublicKey, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { printJson, printLines } from "../terminal/stdout.ts";

/** `cell dht key` */
export function keyCommand(): AnyCommand {
  return createSubcommand("key", "print the key that values are signed with", {
    description: "Print the public key of an author, for --author. A key that does not exist yet is made.",
    examples: [
      ["cell dht key", "this node's: keys/dht.pem of its home"],
      ["cell dht key team.pem", "one for --key, which several nodes can share"],
      ["cell dht key --cluster", "the cluster's: other clusters name it by this"],
    ],
  })
    .argument("[file]", "a private Ed25519 key, PKCS#8 PEM")
    .option("--cluster", "the key of this node's cluster instead")
    .option("--json", "print { key }")
    .action(async (file, { cluster, json }) => {
      if (cluster && file !== undefined) throw new UsageError("--cluster takes no file");
      const { clusterKey, openKeyFile } = await import("../../lib/dht/mod.ts");
      const key = formatPublicKey(cluster ? clusterKey() : openKeyFile(file).publicKey);
      await (json ? printJson({ key }) : printLines([key]));
    });
}
