/** The node's part of `cell history`. `lib/service/history` stores and merges the entries. */
export { HistoryService } from "./history_service.ts";
