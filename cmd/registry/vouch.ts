import { DAY } from "../../lib/base/mod.ts";
import { type AnyCommand, createSubcommand } from "../command/command.ts";
import { durationWithin } from "../options/duration.ts";
import { parseServiceName } from "../options/service_name.ts";
import { mirrorOption } from "./mirror_option.ts";

/** The longest vouch. Nobody can end the vouch of an author who is gone, so it has to expire. */
export const VOUCH_MS_MAX = 5 * 365 * DAY;

/** `cell registry vouch` */
export function vouchCommand(): AnyCommand {
  return createSubcommand("vouch", "let a host answer for one of your open services", {
    description: "Sign that callers may use a host for an open service. The host sees every argument, and can answer " +
      "wrongly. A vouch needs as many signatures as a release.",
    examples: [
      ["cell registry vouch exchange ed25519:c41d... --for 1y", "with the key that cell lend prints"],
      ["cell registry vouch exchange ed25519:c41d... --for 0", "end it"],
    ],
  })
    .argument("<service>", "a service that you have published with --open", parseServiceName)
    .argument("<key>", "the host's key")
    .requiredOption("--for <duration>", "how long, at most 5y; 0 ends a vouch", parseTerm)
    .addOption(mirrorOption("push here, beside the mirrors of earlier releases"))
    .option("--json", "print { authority, lines, mirrors }")
    .action(async (service, key, options) => {
      const { amend } = await import("./signed_history_update.ts");
      const { parsePublicKey } = await import("./parse_public_key.ts");
      const registry = await import("../../lib/registry/mod.ts");
      const vouch = registry.vouchFor(service, parsePublicKey(key), options.for, Date.now());
      await amend(
        `vouching for a host of ${service}`,
        options,
        (amendment) => registry.vouchForHost(amendment, vouch),
        () => registry.vouchText(vouch),
      );
    });
}

function parseTerm(text: string): number {
  return /^0+[a-z]*$/i.test(text.trim()) ? 0 : durationWithin(0, VOUCH_MS_MAX)(text);
}
