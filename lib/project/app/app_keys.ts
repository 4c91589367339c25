import { BOOLEAN, key, listOf } from "../../host/toml/mod.ts";
import { SERVICE_NAME } from "../package/mod.ts";

/** The keys of an application's `cell.toml`, without its `[stage]` tables. */
export const APP_KEYS = {
  app: {
    name: key("app.name", SERVICE_NAME, { unset: "the folder's", doc: "The application's name in the cluster." }),
    prefix: key("app.prefix", BOOLEAN, {
      default: false,
      doc: "Whether its services are named APP-NAME in the cluster. Their code keeps the short names.",
    }),
    shared: key("app.shared", listOf({ ...SERVICE_NAME, expected: 'a list of services such as ["mailer"]' }), {
      default: [],
      doc: "The services of production that every stage uses, too.",
    }),
  },
};
