import { type AnyCommand, createSubcommand, type HelpParts } from "../command/command.ts";
import { countWithin } from "../options/parse_count.ts";
import { mirrorOption } from "./mirror_option.ts";

const PUSH_HERE = "push here, beside the mirrors of earlier releases";
const PUSHED = "print { authority, lines, mirrors }";
const actions = () => import("./key_subcommands.ts");
const count = countWithin(1, Number.MAX_SAFE_INTEGER);

/** `cell registry key` */
export function keyCommand(): AnyCommand {
  return createSubcommand("key", "show, export, add and revoke your keys", {
    description: "Manage an author's keys. The authority's key is the author: it names the release keys, and how " +
      "many of them must sign. Keep it off the machines that publish.",
    examples: [
      ["cell registry key export /media/stick/authority.pem", "after the first publish"],
      ["cell registry key revoke KEY --authority /media/stick/authority.pem", "a release key was stolen"],
    ],
  })
    .helpCommand(false)
    .addCommand(showCommand(), { isDefault: true })
    .addCommand(exportCommand())
    .addCommand(joinCommand())
    .addCommand(addCommand())
    .addCommand(removeCommand())
    .addCommand(revokeCommand())
    .addCommand(signCommand());
}

function showCommand(): AnyCommand {
  return createSubcommand("show", "show the authority and the release keys", {
    description: "Show the author for whom this machine signs, and its release keys as last seen.",
    examples: [["cell registry key", "the same"]],
  })
    .option("--json", "print { authority, releaseKey, keys, threshold, ... }")
    .action(async ({ json }) => await (await actions()).showKeys(json));
}

function exportCommand(): AnyCommand {
  return createSubcommand("export", "move the authority's key into a file", {
    description: "Move the authority's key off this machine. Publishing goes on without it. Without the file, a " +
      "stolen or lost release key cannot be replaced: keep two copies.",
    examples: [["cell registry key export /media/stick/authority.pem", "PKCS#8, without a password"]],
  })
    .argument("<file>", "a new file")
    .option("--json", "print { file }")
    .action(async (file, { json }) => await (await actions()).exportKey(file, json));
}

function joinCommand(): AnyCommand {
  return createSubcommand("join", "make a release key for an existing author", {
    description: "Let this machine sign for an existing author. It prints its release key, which the authority " +
      "admits with cell registry key add.",
    examples: [["cell registry key join ed25519:7a8f... --mirror github.com/acme/exchange", "on a second machine"]],
  })
    .argument("<authority>", "the author's key")
    .addOption(mirrorOption("a git repository with its history"))
    .option("--json", "print { authority, releaseKey }")
    .action(async (authority, { mirror = [], json }) => await (await actions()).joinAuthor(authority, mirror, json));
}

function addCommand(): AnyCommand {
  return byAuthority("add", "admit a release key, or set the threshold", {
    description: "Admit a release key. With --threshold, several keys must sign each release.",
    examples: [["cell registry key add ed25519:91c2... --threshold 2", "both of two signers"]],
  })
    .argument("<key>", "as cell registry key join printed it")
    .action(async (key, options) => await (await actions()).admitKey(key, options));
}

function removeCommand(): AnyCommand {
  return byAuthority("remove", "retire a release key that is not stolen", {
    description: "Retire a release key. Its releases stay. A thief could still fork earlier lines: use revoke then.",
    examples: [["cell registry key remove ed25519:91c2...", "its machine is scrapped"]],
  })
    .argument("<key>", "as cell registry key shows it")
    .action(async (key, options) => await (await actions()).retireKey(key, options));
}

function revokeCommand(): AnyCommand {
  return byAuthority("revoke", "revoke a stolen release key", {
    description:
      "Revoke a stolen release key, and invalidate all that its thief has signed or will sign. Releases up " +
      "to the line of --keep stay as they are. If the key is this machine's, a new one takes its place.",
    examples: [
      ["cell registry key revoke ed25519:91c2...", "list the lines; change nothing"],
      ["cell registry key revoke ed25519:91c2... --keep 7", "lines from 8 on are struck out"],
    ],
  })
    .argument("<key>", "as cell registry key shows it")
    .option("--keep <line>", "the last line that you know to be your own", count)
    .action(async (key, options) => await (await actions()).endStolenKey(key, options));
}

function signCommand(): AnyCommand {
  return createSubcommand("sign", "add your signature to a release of another signer", {
    description: "Sign the proposal that publish or withdraw has written because one signature is not enough. The " +
      "last signer pushes it. The file is a line of JSON: read it first.",
    examples: [["cell registry key sign release-exchange-3.proposal", "publishes it, if two must sign"]],
    notes:
      "To check a release, publish the same source yourself in another folder: your\nproposal must name the same package.",
  })
    .argument("<file>", "the proposal")
    .option("-y, --yes", "do not ask before opening a release, or vouching")
    .addOption(mirrorOption(PUSH_HERE))
    .option("--json", PUSHED)
    .action(async (file, options) => await (await actions()).signFile(file, options));
}

/** Creates a subcommand whose change is signed with the authority key. */
function byAuthority(name: string, summary: string, help: HelpParts) {
  return createSubcommand(name, summary, help)
    .option("--authority <file>", "the file of cell registry key export")
    .option("--threshold <count>", "how many keys must sign from now on", count)
    .addOption(mirrorOption(PUSH_HERE))
    .option("--json", PUSHED);
}
