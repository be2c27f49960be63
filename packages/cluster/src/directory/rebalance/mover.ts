/**
 * Moves replicas to their target nodes. The leader of the directory does this, for a limited number of groups
 * at a time. Every step follows from the directory and the group itself (`next-step.ts`), so that a new
 * leader can continue. A step may be repeated, and the group or the directory rejects one that no longer
 * applies (PL-6).
 */

import { BackgroundTimer } from "../../time/background-timer.ts";
import { jittered } from "../../time/pause.ts";
import type { DirectoryCommand } from "../command.ts";
import type { MemberContext } from "../directory.ts";
import { type DirectoryState, type GroupRecord, isViable, replicasIn } from "../state.ts";
import { GroupAccess, type Led } from "./group-access.ts";
import { GroupSweep } from "./group-sweep.ts";
import { nextStep } from "./next-step.ts";
import { plannedMoves } from "./plan-moves.ts";
import { targetNodes } from "./target.ts";

export interface MoverOptions extends MemberContext {
  /** The maximum number of groups that change at a time. Default 4. */
  readonly movesMax?: number | undefined;
  /** The time between two rounds, in milliseconds. Default 100. */
  readonly roundMs?: number | undefined;
}

/** A move that has to wait. */
interface Stuck {
  /** The node that cannot be reached. Undefined: the group has no leader. */
  readonly waitsFor?: number;
}

/** The factor by which the pause between rounds grows while there is nothing to do. */
const QUIET_FACTOR = 10;

/** The maximum number of steps per group and round. This suffices for a whole move that never has to wait. */
const STEPS_MAX = 6;

export class Mover {
  readonly #options: MoverOptions;
  readonly #timer: BackgroundTimer;
  readonly #groups: GroupAccess;
  readonly #sweep: GroupSweep;
  /**
   * The nodes that should have replicas, for the members and shards of the state from which this was
   * computed.
   */
  #target:
    | { readonly key: readonly unknown[]; readonly nodes: ReadonlyMap<number, readonly number[]> }
    | undefined;
  /** How many consecutive rounds have found nothing to do. */
  #quietRounds = 0;

  constructor(options: MoverOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    this.#groups = new GroupAccess(options.call);
    this.#sweep = new GroupSweep({
      runtime: options.runtime,
      groups: this.#groups,
      state: () => options.directory.state,
      wantedLeader: (state, group) => this.#targetOf(state).get(group)?.[0],
      propose: (command) => this.#propose(command),
    });
    options.directory.listen(() => this.#hurry());
    this.#schedule();
  }

  close(): void {
    this.#timer.close();
  }

  #schedule(): void {
    const { runtime, roundMs = 100 } = this.#options;
    const pauseMs = this.#isQuiet ? QUIET_FACTOR * roundMs : roundMs;
    this.#timer.set(jittered(runtime, 2 * pauseMs), () => {
      const { directory } = this.#options;
      const round =
        directory.isLeader && directory.state !== undefined
          ? this.#round(directory.state)
          : Promise.resolve(true);
      // The next round runs into the same error again.
      round
        .catch(() => false)
        .then((isQuiet) => {
          this.#quietRounds = isQuiet ? this.#quietRounds + 1 : 0;
          this.#schedule();
        });
    });
  }

  /** Whether the last rounds have found every group in its target state. */
  get #isQuiet(): boolean {
    return this.#quietRounds > (this.#options.directory.state?.groups.size ?? 0);
  }

  /** Ends the long pause between quiet rounds, because the directory has changed. */
  #hurry(): void {
    const wasQuiet = this.#isQuiet;
    this.#quietRounds = 0;
    if (wasQuiet && this.#timer.isSet) this.#schedule();
  }

  /** Resolves with whether there was nothing to do. */
  async #round(state: DirectoryState): Promise<boolean> {
    const { movesMax = 4 } = this.#options;
    const moving = [...state.groups.values()].filter(({ move }) => move !== undefined);
    const advanced = await Promise.all(moving.map(({ group }) => this.#advance(group)));
    const stuck = advanced.filter((each) => each !== undefined);
    // A move that waits for an unreachable node does not count towards the limit. No other move to that node
    // begins meanwhile.
    const down = new Set(stuck.map(({ waitsFor }) => waitsFor));
    const free = movesMax - (moving.length - stuck.length);
    const begun = free > 0 ? await this.#begin(state, free, down) : 0;
    const isLeaving = [...state.members.values()].some(({ state: is }) => is === "leaving");
    if (free > 0 && begun === 0) await this.#retire(state);
    const isInOrder = await this.#sweep.next(state);
    return isInOrder && !isLeaving && moving.length === 0 && begun === 0;
  }

  async #advance(group: number): Promise<Stuck | undefined> {
    for (let step = 0; step < STEPS_MAX && !this.#timer.isClosed; step++) {
      const state = this.#options.directory.state!;
      const record = state.groups.get(group);
      if (record?.move === undefined) break;
      const led = await this.#groups.inspect(record);
      if (led === undefined) return {};
      if (!(await this.#step(state, record, led))) return this.#whyNot(record);
    }
    return undefined;
  }

  /** Finds out whether a step failed because the new replica's node cannot be reached. */
  async #whyNot({ group, move }: GroupRecord): Promise<Stuck | undefined> {
    const node = move?.add?.node;
    if (node === undefined || (await this.#groups.view(node, group)) !== undefined) return undefined;
    return { waitsFor: node };
  }

  /** Takes the next step of a move. Resolves with whether another may follow immediately. */
  async #step(state: DirectoryState, record: GroupRecord, { leader, view }: Led): Promise<boolean> {
    const { group, move } = record;
    const step = nextStep(record, leader, view, (replica) => isViable(state, replica));
    switch (step.kind) {
      case "record":
        return this.#propose({ kind: "endMove", group, move: move! });
      case "cancel":
        return this.#propose({ kind: "cancelMove", group, add: step.add });
      case "changeGroup":
        return this.#groups.change(group, leader, step.change);
      case "handOver": {
        const replica = this.#any(step.candidates);
        return replica !== undefined && this.#groups.change(group, leader, { kind: "transfer", replica });
      }
    }
  }

  /** Begins up to `most` moves, and none to a node in `down`. Resolves with their number. */
  async #begin(state: DirectoryState, most: number, down: ReadonlySet<number | undefined>): Promise<number> {
    let begun = 0;
    for (const command of plannedMoves(state, this.#targetOf(state), down)) {
      if (begun < most && (await this.#propose(command))) begun += 1;
    }
    return begun;
  }

  #targetOf(state: DirectoryState): ReadonlyMap<number, readonly number[]> {
    const key = [state.members, state.replicas, state.groups.size, state.migrations?.removed.length];
    if (this.#target === undefined || key.some((part, index) => part !== this.#target?.key[index])) {
      this.#target = { key, nodes: targetNodes(state) };
    }
    return this.#target.nodes;
  }

  /** Retires leaving members that no longer have replicas. */
  async #retire(state: DirectoryState): Promise<void> {
    const held = new Set(
      [...state.groups.values()].flatMap((record) => replicasIn(record).map(({ node }) => node)),
    );
    for (const { node, state: is } of state.members.values()) {
      if (is === "leaving" && !held.has(node)) await this.#propose({ kind: "retire", node });
    }
  }

  async #propose(command: DirectoryCommand): Promise<boolean> {
    try {
      return (await this.#options.directory.propose(command))?.kind === "done";
    } catch {
      return false;
    }
  }

  #any<T>(items: readonly T[]): T | undefined {
    return items[Math.floor(this.#options.runtime.random() * items.length)];
  }
}
