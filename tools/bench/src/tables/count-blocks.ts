/**
 * Prints how many blocks of Khonsu's code one operation of the suite `scaling` executes. Unlike its time, the
 * count does not depend on the CPU cache. It leaves out the work inside the platform's functions.
 *
 *     node count-blocks.ts DIMENSION SIZE SCALE
 */
import { Session } from "node:inspector/promises";

const OPERATIONS = 10_000;

const session = new Session();
session.connect();
await session.post("Profiler.enable");
// Only code that is compiled afterwards has counters.
await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
const { openScalingScenario } = await import("./dimensions.ts");

const [dimension = "", size, scale] = process.argv.slice(2);
const spec = { suite: "scaling", dimension, size: Number(size), scale: Number(scale) } as const;
const scenario = await openScalingScenario(spec);
await scenario.run(OPERATIONS);
await session.post("Profiler.takePreciseCoverage");
await scenario.run(OPERATIONS);
const { result } = await session.post("Profiler.takePreciseCoverage");
const blocks = result
  .filter(({ url }) => url.includes("/packages/core/"))
  .flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges));
console.log(blocks.reduce((sum, { count }) => sum + count, 0) / OPERATIONS);
