/** Mounts and routes for a process that is root in namespaces of its own, and the namespaces of others. Only on Linux. */
export { remountDevicesReadOnly } from "../confinement/read_only_devices.ts";
export { bindMount, freezeMounts, makeMountReadOnly, mountKernelFiles, mountOverlay, mountProc } from "./mounts.ts";
export { namespaceAt, namespaceOf, openAllNamespaces, openNamespace, openOwnerOfNamespace } from "./namespace_files.ts";
export {
  addIpv6Routes,
  addLocalAddress,
  allowLowPorts,
  allowPings,
  closeNetworks,
  configureIpv6ByHand,
  rejectRoute,
} from "./network_setup.ts";
export { addLocalRoute, addRedirects, originalDestination, type Redirect } from "./redirects.ts";
export { addVisitorRoute, hasVisitorAddress, VISITOR_ADDRESS, VISITOR_ROUTE_COMMAND } from "./visitor_address.ts";
