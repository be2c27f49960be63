/**
 * Checks the groups that have no move in progress, one in each round. It removes replicas that the directory
 * does not list, replaces missing ones, and transfers leadership to the preferred node.
 */
import type { Runtime } from "@khonsu/core";
import type { DirectoryCommand } from "../command.ts";
import { type DirectoryState, type GroupRecord, hasReplica } from "../state.ts";
import type { GroupAccess, Led } from "./group-access.ts";
import { missingMembers, strayMembers } from "./next-step.ts";

/** A node that has just returned is the most likely to fail again, and its code is not compiled yet. */
const RETURN_DELAY_MS = 10_000;

export interface GroupSweepOptions {
  readonly runtime: Pick<Runtime, "now">;
  readonly groups: GroupAccess;
  /** The newest state of the directory. */
  readonly state: () => DirectoryState | undefined;
  /** The node that should lead a group if its replica is a voter. */
  readonly wantedLeader: (state: DirectoryState, group: number) => number | undefined;
  readonly propose: (command: DirectoryCommand) => Promise<boolean>;
}

export class GroupSweep {
  readonly #options: GroupSweepOptions;
  /** The group that was checked last. */
  #swept = -1;
  /** By group: when its preferred replica may lead again, after it was found unreachable or stopping. */
  readonly #eligibleFrom = new Map<number, number>();

  constructor(options: GroupSweepOptions) {
    this.#options = options;
  }

  /** Checks the next group. Resolves with whether it was in its target state. */
  async next(state: DirectoryState): Promise<boolean> {
    const { groups, propose, state: newest, wantedLeader } = this.#options;
    const records = [...state.groups.values()];
    this.#swept = (this.#swept + 1) % records.length;
    const record = records[this.#swept];
    if (record === undefined || record.move !== undefined) return false;
    const { group } = record;
    const led = await groups.inspect(record);
    // A move has begun meanwhile, so differences are expected.
    if (led === undefined || newest()?.groups.get(group) !== record) return false;
    const { leader, view } = led;
    const stray = strayMembers(record, view, state.lastIncarnation).find(({ node }) => node !== leader);
    const missing = missingMembers(record, view)[0];
    if (stray !== undefined) await groups.change(group, leader, { kind: "remove", replica: stray });
    else if (missing !== undefined)
      await propose({ kind: "beginMove", group, add: undefined, remove: missing });
    else return this.#preferLeader(record, led, wantedLeader(state, group));
    return false;
  }

  /** Resolves with whether the preferred node leads, or no eligible node is preferred. */
  async #preferLeader(
    { group, replicas }: GroupRecord,
    { leader, view }: Led,
    wanted: number | undefined,
  ): Promise<boolean> {
    const { groups, runtime } = this.#options;
    const replica = replicas.find(({ node }) => node === wanted);
    if (replica === undefined || replica.node === leader || !hasReplica(view.voters, replica)) return true;
    const itself = await groups.view(replica.node, group);
    const now = runtime.now();
    if (itself === undefined || itself.isStopping) this.#eligibleFrom.set(group, now + RETURN_DELAY_MS);
    else if (now >= (this.#eligibleFrom.get(group) ?? now))
      await groups.change(group, leader, { kind: "transfer", replica });
    return false;
  }
}
