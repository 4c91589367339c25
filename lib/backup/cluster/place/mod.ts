/** The objects and keys of a cluster's backup, which its writer and a restore share. */
export * from "./deputy_states.ts";
export { ClusterKey, sealPiece, secretOfFolder } from "./keys.ts";
export { dataFolder, Place, type PlaceAccess, secretsOfFolder } from "./place.ts";
export * from "./state.ts";
export * from "./uncopied_folders.ts";
