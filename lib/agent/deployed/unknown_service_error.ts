import { type CellError, didYouMean, notStartedError } from "../../base/mod.ts";
import { servedNames } from "../../host/home/mod.ts";
import type { DeployedServices } from "./deployed_services.ts";

/** Returns the error for a service that is not deployed here. It suggests similar names, or else gives `advice`. */
export function unknownServiceError(
  attempted: string,
  service: string,
  deployed: DeployedServices,
  advice = "",
): CellError {
  const names = [...deployed.all().map(({ name }) => name), ...servedNames()];
  const near = didYouMean(service, new Set(names.filter((name) => name !== service)));
  return notStartedError("NOT_FOUND", `${attempted}no service named ${service} is deployed here.${near || advice}`);
}
