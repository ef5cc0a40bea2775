// Places the boxes of a small graph in columns, so that arrows point to the right and cross little. Pure.

/**
 * @typedef {{ source: string, destination: string }} Arrow
 * @typedef {{ name?: string, column: number, y: number, height: number, neighbours: Spot[] }} Spot A box, or the way of an arrow past one.
 */

export const box = { width: 168, height: 44 };
const columnGap = 56, rowGap = 6, wayHeight = 2, headLength = 7;
const sweeps = 4;

/**
 * Returns the length of the longest chain of arrows from each box. An arrow that closes a circle does not count.
 * @type {(names: string[], arrows: Arrow[]) => Map<string, number>}
 */
function depthsOf(names, arrows) {
  const depths = new Map(), open = new Set(), from = Map.groupBy(arrows, arrow => arrow.source);
  /** @type {(name: string) => number} */
  function visit(name) {
    if (open.has(name)) return -1;
    if (depths.has(name)) return depths.get(name);
    open.add(name);
    depths.set(name, Math.max(0, ...(from.get(name) ?? []).map(arrow => visit(arrow.destination) + 1)));
    open.delete(name);
    return depths.get(name);
  }
  // A circle is entered where its callers are.
  const called = new Set(arrows.map(arrow => arrow.destination));
  [...names.filter(name => !called.has(name)), ...names].forEach(visit);
  return depths;
}

/**
 * Gives the spots of each column their heights, centred on the highest column. Returns the height of that.
 * @param {Spot[][]} columns
 */
function stack(columns) {
  const heights = columns.map(spots => spots.reduce((sum, spot) => sum + spot.height + rowGap, 0)), highest = Math.max(0, ...heights);
  columns.forEach((spots, i) => {
    let top = (highest - heights[i]) / 2;
    for (const spot of spots) {
      spot.y = top + spot.height / 2;
      top += spot.height + rowGap;
    }
  });
  return highest;
}

/** @param {Spot} spot */
const leftOf = spot => spot.column * (box.width + columnGap);

/**
 * Returns the SVG paths of the line through some spots, and of its head.
 * @param {Spot[]} spots
 */
function pathsOf(spots) {
  const sign = Math.sign(spots[1].column - spots[0].column);
  /** @type {(spot: Spot, side: number) => number} */
  const edgeOf = (spot, side) => leftOf(spot) + (side > 0 ? box.width : 0);
  // An arrow against the direction runs lower, so that two services that call each other get two lines.
  const shift = sign > 0 ? 0 : box.height / 4;
  let line = `M${edgeOf(spots[0], sign)} ${spots[0].y + shift}`, head = '';
  spots.slice(1).forEach((spot, i) => {
    const x = edgeOf(spot, -sign), y = spot.y + shift, middle = x - sign * columnGap / 2;
    line += `C${middle} ${spots[i].y + shift} ${middle} ${y} ${x - sign * headLength} ${y}${spot.name ? '' : `H${edgeOf(spot, sign)}`}`;
    head = `M${x} ${y}l${-sign * headLength} -4v8z`;
  });
  return { line, head };
}

/**
 * @template {Arrow} T
 * @param {string[]} names The boxes.
 * @param {T[]} arrows Between these boxes, and none from a box to itself.
 */
export function layOut(names, arrows) {
  const depths = depthsOf(names, arrows), last = Math.max(0, ...depths.values());
  /** @type {Spot[][]} */
  const columns = Array.from({ length: last + 1 }, () => []);
  /** @type {(column: number, name?: string) => Spot} */
  function add(column, name) {
    const spot = { name, column, y: 0, height: name ? box.height : wayHeight, neighbours: [] };
    columns[column].push(spot);
    return spot;
  }
  const boxes = Object.fromEntries(names.map(name => [name, add(last - (depths.get(name) ?? 0), name)]));
  const ways = arrows.map(({ source, destination }) => {
    const from = boxes[source], to = boxes[destination], step = Math.sign(to.column - from.column);
    const between = Array.from({ length: Math.abs(to.column - from.column) - 1 }, (_, i) => add(from.column + step * (i + 1)));
    const spots = [from, ...between, to];
    spots.slice(1).forEach((spot, i) => { spot.neighbours.push(spots[i]); spots[i].neighbours.push(spot); });
    return spots;
  });

  /** @param {Spot} spot */
  const pullOn = ({ neighbours, y }) => neighbours.length ? neighbours.reduce((sum, each) => sum + each.y, 0) / neighbours.length : y;
  let height = stack(columns);
  for (let sweep = 0; sweep < sweeps; sweep++) {
    for (const spots of sweep % 2 ? columns : columns.toReversed()) {
      spots.sort((a, b) => pullOn(a) - pullOn(b));
      height = stack(columns);
    }
  }
  return {
    width: columns.length * (box.width + columnGap) - columnGap,
    height,
    boxes: columns.flat().flatMap(spot => spot.name ? [{ name: spot.name, left: leftOf(spot), top: spot.y - box.height / 2 }] : []),
    arrows: arrows.map((arrow, i) => ({ ...arrow, ...pathsOf(ways[i]) })),
  };
}
