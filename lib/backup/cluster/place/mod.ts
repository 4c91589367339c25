/** The objects and keys of a cluster's backup, which its writer and a restore share. */
export { ClusterKey, sealPiece, secretOfFolder } from "./keys.ts";
export { dataFolder, Place, type PlaceAccess } from "./place.ts";
export * from "./state.ts";
export * from "./uncopied_folders.ts";
