import type { Consensus } from "../../ports/consensus.ts";
import { pause } from "../../time/pause.ts";
import type { MemberContext } from "../directory.ts";

export interface HandOverOptions extends MemberContext {
  /** The groups with a replica on this node. */
  readonly groups: () => readonly number[];
  readonly consensusOf: (group: number) => Consensus | undefined;
}

/** The number of rounds that look for groups to transfer, and the pause between two rounds. */
const ROUNDS_MAX = 5;
const PAUSE_MS = 50;

/**
 * Resolves once this node leads no group, or no other replica takes over. The node must already have stopped
 * accepting leadership.
 */
export async function handOver(options: HandOverOptions): Promise<void> {
  const { consensusOf, groups, isClosed, runtime } = options;
  for (let round = 0; round < ROUNDS_MAX && !isClosed(); round++) {
    await Promise.all(
      groups().map((group) => transferLeadership(consensusOf(group), (node) => node !== options.self)),
    );
    // A leader that checked earlier may still transfer its group to this node.
    await pause(runtime, PAUSE_MS);
    if (!groups().some((group) => consensusOf(group)?.status().isLeader)) return;
  }
}

/** Tries the eligible voters in turn, until this replica no longer leads. */
export async function transferLeadership(
  consensus: Consensus | undefined,
  isEligible: (node: number) => boolean,
): Promise<void> {
  const others = consensus?.admin?.membership()?.voters.filter(({ node }) => isEligible(node)) ?? [];
  for (const other of others) {
    if (!consensus?.status().isLeader) return;
    // A lagging replica is rejected, but another may be suitable.
    await consensus.admin?.handOver(other).catch(() => {});
  }
}
