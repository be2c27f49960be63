/** Fits a straight line to measurements, by least squares. */

export interface Line {
  readonly fixed: number;
  readonly factor: number;
}

/** @param points pairs of a size and its cost, with at least two different sizes */
export function lineThrough(points: readonly (readonly [number, number])[]): Line {
  const mean = (of: (size: number, cost: number) => number) =>
    points.reduce((sum, [size, cost]) => sum + of(size, cost), 0) / points.length;
  const [meanSize, meanCost] = [mean((size) => size), mean((_, cost) => cost)];
  const factor =
    mean((size, cost) => (size - meanSize) * (cost - meanCost)) / mean((size) => (size - meanSize) ** 2);
  return { fixed: meanCost - factor * meanSize, factor };
}
