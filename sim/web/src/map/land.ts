import { geoEquirectangular, geoPath } from "d3-geo";
import { feature } from "topojson-client";
import atlas from "world-atlas/land-110m.json?raw";

const topology = JSON.parse(atlas);
const projection = geoEquirectangular()
  .scale(180 / Math.PI)
  .translate([0, 0])
  .clipExtent([
    [-181, -90],
    [181, 60],
  ]);

/** The outline of the continents as an SVG path, in degrees east and south. It leaves out Antarctica. */
export const land = geoPath(projection)(feature(topology, topology.objects.land))!;
