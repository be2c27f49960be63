/**
 * Settings for clusters whose tests start whole processes sequentially. Leaders keep their role even on a
 * busy machine. A cluster of one node has no rival to fear, and would only start two seconds later.
 */
import type { NodeConfigInput } from "../../src/node/config/schema.ts";

export const CALM: Partial<NodeConfigInput> = { timing: { electionTicks: 80 } };

/**
 * Settings for clusters whose nodes are killed. They tolerate a busy machine and still elect a new leader
 * soon.
 */
export const LONG_TIMEOUTS: Partial<NodeConfigInput> = { timing: { electionTicks: 30 } };
