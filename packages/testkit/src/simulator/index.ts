/** The parts of the simulator that other programs can use: virtual time, random numbers and a network. */

export { type Link, Network, type NetworkCounts, type NetworkQuality, type NodeName } from "./network.ts";
export { Prng } from "./prng.ts";
export { Scheduler, type Timer } from "./scheduler.ts";
