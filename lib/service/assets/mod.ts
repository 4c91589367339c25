/**
 * Hashed assets: the files of a web application whose names change with their content, such as
 * `assets/index-Bx3dEf9h.js`. Browsers may cache them for a year, and any release may serve them for any other.
 *
 * A name alone proves little, because `app-settings.js` has the same shape. So `hashed_assets.ts` reads the build's
 * manifest or layout. The gateway, which sees no files, uses only `asset_names.ts`.
 *
 * An open tab asks for its assets long after its release was replaced or rolled back. The agent therefore links the
 * hashed assets of each release into the service's *asset folder* (`assetFolder`), which all its workers read.
 *
 * **Turned down.**
 * - Reading the other packages: a sandbox hides them, and cannot be given a package that arrives after its start.
 * - Asking the agent for a file: a site keeps working while its agent is down.
 */
export { keptPackagesIn } from "./asset_folder.ts";
export { looksHashed, mayBeHashed } from "./asset_names.ts";
export { HashedAssets } from "./hashed_assets.ts";
