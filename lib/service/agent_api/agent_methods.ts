import type { AgentApi } from "./supervision_api.ts";
import type { AccessApi } from "./access_api.ts";
import type { AppsApi } from "./apps_api.ts";
import type { ClusterApi } from "./cluster_api.ts";
import type { DatabasesApi } from "./databases_api.ts";
import type { DataGateApi } from "./data_gate_api.ts";
import type { DelegationApi } from "./delegation_api.ts";
import type { DomainsApi } from "./domains_api.ts";
import type { GatewayFeedApi } from "./gateway_feed_api.ts";
import type { EventsApi } from "./events_api.ts";
import type { StoredEventsApi } from "./stored_events_api.ts";
import type { DataApi } from "./data_api.ts";
import type { KeysApi } from "./keys_api.ts";
import type { DataTransferApi } from "./data_transfer_api.ts";
import type { UpgradeApi } from "./upgrade_api.ts";
import type { ExecApi } from "./exec_api.ts";
import type { FindingsApi } from "./findings_api.ts";
import type { HistoryApi } from "./history_api.ts";
import type { ImagesApi } from "./images_api.ts";
import type { FleetApi } from "./fleet_api.ts";
import type { AuthorityApi } from "./authority_api.ts";
import type { ReadingsApi } from "./process_counters_api.ts";
import type { BundleApi } from "./bundle_api.ts";
import type { ClusterBackupApi } from "./cluster_backup_api.ts";
import type { LendApi } from "./lend_api.ts";
import type { LogsApi } from "./logs_api.ts";
import type { VerificationApi } from "./verification_api.ts";
import type { NotifyApi } from "./notify_api.ts";
import type { OpenCallApi } from "./open_call_api.ts";
import type { PreviewApi } from "./preview_api.ts";
import type { RegistryApi } from "./registry_api.ts";
import type { RemovedDataApi } from "./removed_data_api.ts";
import type { RunReportApi, RunsApi } from "./runs_api.ts";
import type { SandboxApi } from "./sandbox_api.ts";
import type { ScalingApi } from "./scaling_api.ts";
import type { GeneratedSecretsApi } from "./generated_secrets_api.ts";
import type { SecretsApi } from "./secrets_api.ts";
import type { SpeciesApi } from "./species_api.ts";
import type { StagesApi } from "./stages_api.ts";
import type { SitesApi } from "./sites_api.ts";

/** The methods of the service `nucleus`. Each signature ends with its tags, which `mod.ts` explains. */
export type AgentMethods =
  & AgentApi
  & FindingsApi
  & HistoryApi
  & AccessApi
  & VerificationApi
  & SandboxApi
  & DataGateApi
  & ScalingApi
  & ClusterApi
  & LogsApi
  & FleetApi
  & SpeciesApi
  & AppsApi
  & StagesApi
  & PreviewApi
  & SecretsApi
  & GeneratedSecretsApi
  & DatabasesApi
  & DataApi
  & DataTransferApi
  & KeysApi
  & RemovedDataApi
  & UpgradeApi
  & ExecApi
  & ImagesApi
  & RegistryApi
  & OpenCallApi
  & LendApi
  & BundleApi
  & ClusterBackupApi
  & AuthorityApi
  & ReadingsApi
  & SitesApi
  & DomainsApi
  & DelegationApi
  & GatewayFeedApi
  & NotifyApi
  & RunsApi
  & RunReportApi
  & EventsApi
  & StoredEventsApi;
