/**
 * Finds out which nodes lead the shards without a replica on this node, for status pages. It queries a few
 * shards at a time, and only while a page is in use. The result may be a few seconds old, and no decision
 * depends on it.
 */

import { BackgroundTimer } from "../../time/background-timer.ts";
import type { Directory, MemberContext } from "../directory.ts";
import { GroupAccess } from "../rebalance/group-access.ts";
import { DIRECTORY_GROUP, type DirectoryState } from "../state.ts";

export interface LeaderSurveyOptions extends Pick<MemberContext, "self" | "runtime" | "call"> {
  readonly directory: Pick<Directory, "state">;
}

/** How long the survey continues after it was last used, and the time between two rounds, in milliseconds. */
const LOOKED_AT_MS = 10_000;
const EVERY_MS = 1000;
/** The maximum number of shards per round. */
const SHARDS_MAX = 64;

/** @internal */
export class LeaderSurvey {
  readonly #options: LeaderSurveyOptions;
  readonly #timer: BackgroundTimer;
  readonly #groups: GroupAccess;
  readonly #leaders = new Map<number, number>();
  /** According to the runtime's clock. */
  #lookedAt = Number.NEGATIVE_INFINITY;
  #isRunning = false;
  /** The first shard of the next round, counted among those without a replica here. */
  #next = 0;

  constructor(options: LeaderSurveyOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    this.#groups = new GroupAccess(options.call);
  }

  /** The leader of a shard without a replica here; undefined until it is known. */
  leaderOf(shard: number): number | undefined {
    this.#lookedAt = this.#options.runtime.now();
    if (!this.#isRunning && !this.#timer.isClosed) {
      this.#isRunning = true;
      void this.#round();
    }
    return this.#leaders.get(shard);
  }

  /** Stops querying. */
  close(): void {
    this.#timer.close();
  }

  async #round(): Promise<void> {
    const { directory, runtime } = this.#options;
    if (directory.state !== undefined) await this.#call(directory.state);
    this.#isRunning = !this.#timer.isClosed && runtime.now() - this.#lookedAt < LOOKED_AT_MS;
    if (this.#isRunning) this.#timer.set(EVERY_MS, () => void this.#round());
    else this.#leaders.clear();
  }

  async #call(state: DirectoryState): Promise<void> {
    const { self } = this.#options;
    const elsewhere = [...state.groups.values()].filter(
      ({ group, replicas }) => group !== DIRECTORY_GROUP && !replicas.some(({ node }) => node === self),
    );
    const begin = this.#next < elsewhere.length ? this.#next : 0;
    this.#next = begin + SHARDS_MAX;
    await Promise.all(
      elsewhere.slice(begin, begin + SHARDS_MAX).map(async (record) => {
        const led = await this.#groups.inspect(record);
        if (led === undefined) this.#leaders.delete(record.group);
        else this.#leaders.set(record.group, led.leader);
      }),
    );
  }
}
