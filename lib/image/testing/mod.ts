/** Images for tests that need no tools: layers from lists of entries, OCI folders, and a registry in this process. */
export { describeTree } from "./describe_tree.ts";
export { MockRegistry } from "./mock_registry.ts";
export { type TarEntry, tarOf } from "./tar_of.ts";
export { addBlob, addImage, blobFile, type TestImage, writeIndex, writeLayout } from "./write_layout.ts";
