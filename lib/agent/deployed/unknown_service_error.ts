import { CellError, didYouMean } from "../../base/mod.ts";
import { servedNames } from "../../host/home/mod.ts";
import type { DeployedServices } from "./deployed_services.ts";

/** The error for a name that is not deployed here, with near names, or else with `advice`. */
export function unknownServiceError(
  attempted: string,
  service: string,
  deployed: DeployedServices,
  advice = "",
): CellError {
  const names = [...deployed.all().map(({ name }) => name), ...servedNames()];
  const near = didYouMean(service, new Set(names.filter((name) => name !== service)));
  return new CellError("NOT_FOUND", `${attempted}no service named ${service} is deployed here.${near || advice}`, {
    data: { started: false },
  });
}
