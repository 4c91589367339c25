/**
 * Previews a release, and rolls it out. Every service goes to the cluster. A role is a node's own, and goes to one node
 * or to several with a share each. A preview changes no service, and all that the release needs from it is in the
 * `PreviewedRelease`.
 *
 * The agent computes the preview, so that its rules exist once and the values of variables stay on the node.
 */
export { applyRelease } from "./apply_release.ts";
export { connectToDestination } from "./destination.ts";
export { foundStore, provideStore } from "./data_store.ts";
export { installReleases } from "./install_releases.ts";
export { isLocalAgent, previewRelease } from "./preview_release.ts";
export { withGivenFlags } from "./role_guards.ts";
