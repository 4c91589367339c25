import { jsonText } from "../../base/mod.ts";
import type { Gateway, StartedPart } from "../context/mod.ts";
import { ServiceClients } from "../http/mod.ts";
import { JSON_HEADERS, quoted, refusal } from "../http_mapping/mod.ts";
import { methodForms } from "./method_forms.ts";

/**
 * Adds the route `/_cell/forms/SERVICE`, which describes the dashboard's forms for calling the service's methods. It
 * requires POST, because it starts a service that is scaled to zero.
 */
export function serveForms(gateway: Gateway): StartedPart {
  const clients = new ServiceClients(gateway);
  gateway.routes.post("/_cell/forms/:service", async ({ env: { grant }, req }) => {
    const service = req.param("service");
    if (!grant.mayCall(service)) {
      const advice = "That needs a token from: cell gateway token create --observe --service NAME";
      throw refusal("PERMISSION_DENIED", `this request may not call ${quoted(service)}. ${advice}`);
    }
    return new Response(jsonText(methodForms(await clients.schemaOf(service, grant))), { headers: JSON_HEADERS });
  });
  return { stop: () => clients.close() };
}
