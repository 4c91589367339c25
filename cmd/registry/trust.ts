import { publicKeyIn, UsageError } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { asUsage } from "../options/as_usage.ts";
import { stdoutStyle } from "../terminal/color.ts";
import { say } from "../terminal/stderr.ts";
import { printJson, printLines } from "../terminal/stdout.ts";
import { leftColumns, titledTable } from "../terminal/table.ts";
import { mirrorOption } from "./mirror_option.ts";

const COLUMNS = leftColumns(["NAME", "AUTHORITY", "MIRRORS"]);

/** `cell registry trust` */
export function trustCommand(): AnyCommand {
  return createSubcommand("trust", "trust an author's key, or list the trusted", {
    description: "Trust an author: its services can then be installed by name. Get the key from the author, not " +
      "from a mirror. Without a name, list the trusted authors.",
    examples: [
      ["cell registry trust alice ed25519:7a8f... --mirror github.com/acme/exchange", "the name is your choice"],
      ["cell registry trust alice --mirror git.example.org/cells", "one more mirror"],
      ["cell registry trust alice --remove", "installed services stay"],
    ],
    notes: 'The author for whom this machine publishes is trusted as "self".',
  })
    .argument("[name]", "your name for the author")
    .argument("[key]", "the author's authority, as publish prints it")
    .addOption(mirrorOption("a git repository with its services"))
    .option("--remove", "stop trusting it; with --mirror, forget only that")
    .option("--json", "print { name, authority, mirrors }, or an array of them")
    .action(async (text, key, { mirror = [], remove, json }) => {
      if (text === undefined) {
        if (remove || mirror.length > 0) throw new UsageError("which author? Name it before the options");
        return await list(json);
      }
      if (publicKeyIn(text) !== undefined) {
        throw new UsageError(`give the author a name first: cell registry trust NAME ${text}`);
      }
      const registry = await import("../../lib/registry/mod.ts");
      const { parsePublicKey } = await import("./parse_public_key.ts");
      const name = asUsage(() => registry.authorNameOf(text));
      const mirrors = asUsage(() => mirror.map((one) => registry.mirrorText(one)));
      if (remove && key !== undefined) throw new UsageError("--remove takes the name alone");
      if (remove) {
        await (name === registry.OWN_NAME
          ? registry.forgetOwnMirrors(mirrors)
          : registry.distrustAuthor(name, mirrors));
        return say(
          mirrors.length > 0
            ? `${name} is no longer fetched from ${mirrors.join(", ")}`
            : `${name} is no longer trusted`,
        );
      }
      if (name === registry.OWN_NAME) {
        throw new UsageError(`"${name}" is the author for whom this machine publishes. Choose another name`);
      }
      const known = registry.trustedAuthors().find((author) => author.name === name);
      const authority = key === undefined ? known?.authority : parsePublicKey(key);
      if (authority === undefined) throw new UsageError(`which key? Run: cell registry trust ${name} KEY`);
      const author = await registry.trustAuthor({ name, authority, mirrors });
      if (json) return await printJson(author);
      say(`${name} is trusted: ${authority}, from ${[...author.mirrors, "peers"].join(", ")}`);
    });
}

async function list(json: true | undefined): Promise<void> {
  const authors = (await import("../../lib/registry/mod.ts")).knownAuthors();
  if (json) return await printJson(authors);
  if (authors.length === 0) return say("no author is trusted; cell registry trust NAME KEY trusts one");
  const rows = authors.map(({ name, authority, mirrors }) => [name, authority, mirrors.join(", ") || "-"]);
  await printLines(titledTable(COLUMNS, rows, stdoutStyle()));
}
