/**
 * Compares two values of a setting that protects a service. Each function returns a value that admits nothing beyond
 * `present`, and returns `other` itself if that is at least as strict.
 */
import { ANYONE } from "../../base/mod.ts";
import { type CapsidSettings, isWithin } from "../../host/sandbox/mod.ts";
import { AddressRanges } from "../../service/http_settings/mod.ts";
import { isAllowed, parseAccessList } from "../../service/mod.ts";

/** The kinds of sandbox, the weakest first. Undefined is a package without one, which sees the whole machine. */
const SANDBOXES = ["off", undefined, "landlock", "auto", "bubblewrap", "required"] as const;
const NETWORKS = ["all", "cluster", "none"] as const;
const WHOLE_CLUSTER = ["*"];

type List = readonly string[];

/** The stricter `allow_from`. Undefined admits everybody. */
export function stricterAddresses(present: List | undefined, other: List | undefined): List | undefined {
  return stricterAdmission(present, other, (wide, narrow) => {
    const [address = ""] = narrow.split("/");
    return new AddressRanges([wide]).has(address) && hostBitsOf(narrow) <= hostBitsOf(wide);
  });
}

/** The stricter access list. Undefined admits the whole cluster and nobody else, so a list can be wider than none. */
export function stricterCallers(present: List | undefined, other: List | undefined): List | undefined {
  const stricter = stricterAdmission(present ?? WHOLE_CLUSTER, other ?? WHOLE_CLUSTER, (wide, narrow) => {
    if (wide === narrow || wide === ANYONE) return true;
    // The key of a cluster stands for all of its services, which "*" does not admit.
    return isAllowed(parseAccessList([wide]), narrow.startsWith("ed25519:") ? `*@${narrow}` : narrow);
  });
  return stricter === WHOLE_CLUSTER ? undefined : stricter;
}

/** The paths that both lists show. */
export function stricterPaths(present: List, other: List): List {
  return common(present, other, (wide, narrow) => isWithin(narrow, wide));
}

/** The stricter kind of sandbox. */
export function stricterSandbox<Kind extends CapsidSettings["sandbox"] | undefined>(present: Kind, other: Kind): Kind {
  return SANDBOXES.indexOf(present) > SANDBOXES.indexOf(other) ? present : other;
}

/** The stricter `network` of a sandbox. */
export function stricterNetwork<Network extends CapsidSettings["network"]>(present: Network, other: Network): Network {
  return NETWORKS.indexOf(present) > NETWORKS.indexOf(other) ? present : other;
}

function stricterAdmission(
  present: List | undefined,
  other: List | undefined,
  covers: (wide: string, narrow: string) => boolean,
): List | undefined {
  if (present === undefined || other === undefined) return present ?? other;
  const both = common(present, other, covers);
  // Lists with nothing in common, as after a change of the office's address, would lock everybody out.
  return both.length === 0 && other.length > 0 ? present : both;
}

function common(present: List, other: List, covers: (wide: string, narrow: string) => boolean): List {
  const within = (entries: List, list: List): List => entries.filter((one) => list.some((wide) => covers(wide, one)));
  const ofOther = within(other, present);
  if (ofOther.length === other.length) return other;
  const ofPresent = within(present, other);
  return ofPresent.length === present.length ? present : [...new Set([...ofOther, ...ofPresent])];
}

/** The number of bits that a range leaves open, which compares an IPv4 range with its mapped form too. */
function hostBitsOf(range: string): number {
  const [, prefixBits] = range.split("/");
  return prefixBits === undefined ? 0 : (range.includes(":") ? 128 : 32) - Number(prefixBits);
}
