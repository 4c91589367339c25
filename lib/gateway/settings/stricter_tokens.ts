import { parseBoolean } from "../../base/mod.ts";

type Variables = Readonly<Record<string, string>>;

const VARIABLE = "GATEWAY_TOKENS";
/** The values of the option, from the loosest to the strictest. Without the option, `node.toml` decides. */
const STRICTNESS = [false, undefined, true];

/** The `earlier` variables of a gateway with the `present` option for tokens; undefined unless that one is stricter. */
export function withStricterTokens(earlier: Variables, present: Variables): Variables | undefined {
  const rankOf = (env: Variables): number => STRICTNESS.indexOf(parseBoolean(env[VARIABLE]?.trim() ?? ""));
  if (rankOf(present) <= rankOf(earlier)) return undefined;
  const { [VARIABLE]: _, ...others } = earlier;
  return VARIABLE in present ? { ...others, [VARIABLE]: present[VARIABLE]! } : others;
}
