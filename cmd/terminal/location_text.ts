/** Formats a location as REGION/ZONE, or as REGION if the zone is the default. */
export function locationText({ region, zone }: { region: string; zone: string }): string {
  return zone === "default" ? region : `${region}/${zone}`;
}
