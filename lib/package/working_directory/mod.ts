/** Links the packed files of each running release into the service's data folder. */
export { FILLED_FILE, fillWritable } from "./fill_writable.ts";
export { linkFiles, linkFilesOfTask, seesOwnFiles } from "./link_files.ts";
export { writeLinkRecord } from "./link_records.ts";
export { isLinkIntoPackage, LinkedFolder, targetOf } from "./linked_folder.ts";
export { prepareView, removeView, shareView, showsFiles, viewedPackage, viewSharedAtMs } from "./release_view.ts";
