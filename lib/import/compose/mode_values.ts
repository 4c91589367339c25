/** Replaces the values that suit only a laptop. */
import { anyOf } from "../proposal/mod.ts";

type Counterparts = ReadonlyMap<string, string>;

const OFF: Counterparts = new Map(
  Object.entries({ true: "false", True: "False", TRUE: "FALSE", on: "off", On: "Off", yes: "no", Yes: "No", 1: "0" }),
);
const ON: Counterparts = new Map([...OFF].map(([on, off]) => [off, on]));
/** Matches the variables with whose values for development Hibernate drops all tables at each start. */
export const SCHEMA_MODE: RegExp = /_(?:DDL_?AUTO|HBM2DDL_AUTO|DATABASE_GENERATION|SCHEMA_MANAGEMENT_STRATEGY)$/;
/** The names of the variables that choose a mode, each with its values for development and their counterparts. */
const MODES: readonly [names: RegExp, values: Counterparts][] = [
  [
    // Under another name, such as that of a payment provider, the value may choose a test account.
    /^(?:(?:APP|NODE|RAILS|RACK|FLASK|FASTAPI|DJANGO|PYTHON|GO|MIX|SYMFONY|ASPNETCORE|DOTNET)_)?ENV(?:IRONMENT)?$/,
    new Map(Object.entries({ development: "production", Development: "Production", local: "production", dev: "prod" })),
  ],
  [/(?:^|_)DEBUG(?:_MODE|_ENABLED)?$/, OFF],
  [/^GIN_MODE$/, new Map([["debug", "release"]])],
  [SCHEMA_MODE, new Map(["create", "create-drop", "drop", "drop-and-create"].map((mode) => [mode, "update"]))],
];
const GUARD = /(?:AUTH(?:ENTICATION)?|LOGIN|CSRF|SECURITY)/.source;
/** Matches the switches that production needs off. */
const RISK = anyOf({
  pretence: /(?:^|_)(?:DEV|DEMO|MOCK|FAKE|INSECURE|UNSAFE|BYPASS)(?:_|$)|^TESTING$/,
  skippedGuard: new RegExp(`(?:^|_)(?:(?:SKIP|DISABLE|NO)_${GUARD}|${GUARD}_DISABLED?)$`),
  replacedRows: /(?:^|_)(?:SEED|DROP|RECREATE|RESET_(?:DB|DATABASE)|(?:DB|DATABASE)_RESET)(?:_|$)/,
});
/** Matches the switches that production needs on. */
const PROTECTION = anyOf({
  guard: new RegExp(`^(?:(?:ENABLE|REQUIRE)_${GUARD}|${GUARD}_(?:ENABLED?|REQUIRED))$`),
  certificates: /^NODE_TLS_REJECT_UNAUTHORIZED$/,
});
/** With such a switch, the words of `RISK` mean their opposite. */
const NEGATED = /(?:^|_)(?:SKIP|DISABLED?|NO)_(?:DB_)?(?:DEV|DEMO|MOCK|SEED)/;

/** The value that production needs instead; undefined unless the variable switches to development. */
export function productionValue(name: string, value: string): string | undefined {
  return MODES.find(([names]) => names.test(name))?.[1].get(value);
}

/** Like `productionValue`, and also for the switches of an example. The user has not chosen those. */
export function safeExampleValue(name: string, value: string): string | undefined {
  if (RISK.test(name) && !NEGATED.test(name)) return OFF.get(value);
  return PROTECTION.test(name) ? ON.get(value) : productionValue(name, value);
}
