import { CellError, didYouMean } from "../base/mod.ts";
import { servedNames } from "../host/home/mod.ts";
import type { DeployedCatalog } from "./deployed_catalog.ts";

/** The error for a name that is not deployed here, with near names, or else with `advice`. */
export function unknownService(attempted: string, service: string, catalog: DeployedCatalog, advice = ""): CellError {
  const names = [...catalog.all().map(({ name }) => name), ...servedNames()];
  const near = didYouMean(service, new Set(names.filter((name) => name !== service)));
  return new CellError("NOT_FOUND", `${attempted}no service named ${service} is deployed here.${near || advice}`, {
    data: { started: false },
  });
}
