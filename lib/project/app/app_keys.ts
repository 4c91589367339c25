import { BOOLEAN, key, listOf, oneOf, refined } from "../../host/toml/mod.ts";
import { SECRET_NAME, SERVICE_NAME } from "../../package/mod.ts";

const GENERATED_MAX = 64;
const GENERATED_NAME = refined(SECRET_NAME, (name) => {
  if (name.startsWith("CELL_")) throw new RangeError(`${name}: names that begin with CELL_ belong to cell itself`);
  return name;
});

/** The keys of an application's `cell.toml`, without its `[stage]` tables. */
export const APP_KEYS = {
  app: {
    name: key("app.name", SERVICE_NAME, { unset: "the folder's", doc: "The application's name in the cluster." }),
    prefix: key("app.prefix", BOOLEAN, {
      default: false,
      doc: "Whether its services are named APP-NAME in the cluster. Their code keeps the short names.",
    }),
    network: key("app.network", oneOf(["shared"]), {
      unset: "a service reaches only those in its `uses`",
      doc:
        'With `"shared"`, the services [reach each other by name](../services/shared-network.md), as under Docker Compose.',
    }),
    shared: key("app.shared", listOf({ ...SERVICE_NAME, expected: 'a list of services such as ["mailer"]' }), {
      default: [],
      doc: "The services of production that every stage uses, too.",
    }),
    generatedSecrets: key("app.generated_secrets", listOf(GENERATED_NAME, GENERATED_MAX), {
      default: [],
      doc:
        "Secrets that a deploy [makes once for each stage](../cluster/secrets.md#generated-secrets), for the services that list them.",
    }),
  },
};
