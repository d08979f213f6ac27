import builtIn from "../../../../node/wan/latency/regions.json" with { type: "json" };

/** America lies west of the first longitude, and the far east lies east of the second. */
const america = -30;
const farEast = 120;

const places = new Map<string, { city: string; longitude: number; latitude: number }>();
addPlaces(builtIn.map((r) => ({ id: r.name, name: r.label, at: [r.latitude, r.longitude] })));

/** Puts regions on the map. The far east moves west of America only if messages cross the Pacific. */
export function addPlaces(regions: { id: string; name: string; at: [latitude: number, longitude: number] }[]) {
  const hasAmerica = regions.some(({ at: [, longitude] }) => longitude < america);
  for (const { id, name, at } of regions) {
    const [latitude, longitude] = at;
    const movesWest = hasAmerica && longitude > farEast;
    places.set(id, { city: name, longitude: movesWest ? longitude - 360 : longitude, latitude });
  }
}

export const city = (region: string) => places.get(region)?.city ?? region;

export const isKnown = (region: string) => places.has(region);

/** Returns degrees east and south. Unless all regions are known, they form a ring. */
export function locate(regions: string[]): { x: number; y: number }[] {
  if (regions.every(isKnown)) return regions.map((r) => ({ x: places.get(r)!.longitude, y: -places.get(r)!.latitude }));
  const step = (2 * Math.PI) / regions.length;
  return regions.map((_, i) => ({ x: -90 * Math.cos(i * step), y: -35 * Math.sin(i * step) }));
}
