/**
 * The program behind `pnpm explore [world…]`. It explores the models with the given names, or all of them,
 * including the large ones. It exits with 1 if a state violates an invariant.
 */
import { LARGE, SMALL } from "./configurations.ts";
import { explore } from "./explorer.ts";
import { World } from "./world.ts";

const STATES_MAX = 3_000_000;

const worlds = { ...SMALL, ...LARGE };
const names = process.argv.length > 2 ? process.argv.slice(2) : Object.keys(worlds);
for (const name of names) {
  const configuration = worlds[name];
  if (configuration === undefined)
    throw new RangeError(`There is no world "${name}": ${Object.keys(worlds).join(", ")}`);
  const { states, steps, violation } = explore(new World(configuration), STATES_MAX);
  console.log(`${name}: ${states} states, ${steps} steps${violation === undefined ? ", all right" : ""}`);
  if (violation === undefined) continue;
  for (const label of violation.schedule) console.log(`  ${label}`);
  console.error(violation.message);
  process.exitCode = 1;
}
