/**
 * The places that a release can go to: one node, a share on each node, or the cluster. `chooseTarget` decides among
 * them. Each has a preview, which changes no service, and a release. All that the release needs from the preview is in
 * the `PreviewedRelease`.
 *
 * The agent computes the preview, so that its rules exist once and the values of variables stay on the node. Once a
 * service is kept, its name alone means the cluster: with a flag, one forgotten flag would leave a node with other
 * code.
 */
export { applyRelease, previewRelease } from "./any_target.ts";
export { chooseTarget, connectToTarget, type TargetOptions } from "./choose_target.ts";
export { foundStore, provideStore } from "./data_store.ts";
export { installReleases } from "./install_releases.ts";
export { isLocalAgent } from "./node_target.ts";
export { withGivenFlags } from "./role_guards.ts";
