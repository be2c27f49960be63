/**
 * Tells the other members while this node is full, and then transfers its leaderships to nodes with room
 * (TX-64). While all nodes have room, it sends nothing.
 */
import type { MemberContext } from "../directory/directory.ts";
import { transferLeadership } from "../directory/membership/hand-over.ts";
import type { Consensus } from "../ports/consensus.ts";
import type { FullNodes } from "../replica/full-nodes.ts";
import { BackgroundTimer } from "../time/background-timer.ts";

export interface RoomMonitorOptions extends MemberContext {
  readonly fullNodes: FullNodes;
  /** The logs of the replicas on this node. */
  readonly logs: () => readonly Consensus[];
}

/** The least time between two rounds, in milliseconds. */
const ROUND_MS = 250;

export class RoomMonitor {
  readonly #options: RoomMonitorOptions;
  readonly #timer: BackgroundTimer;
  #isReportedFull = false;
  #isTending = false;

  constructor(options: RoomMonitorOptions) {
    this.#options = options;
    this.#timer = new BackgroundTimer(options.runtime);
    options.fullNodes.onChange = () => this.#timer.set(0, this.#round);
    this.#timer.set(0, this.#round);
  }

  close(): void {
    this.#timer.close();
  }

  readonly #round = (): void => {
    const shortage = this.#options.fullNodes.measure();
    this.#timer.set(ROUND_MS, this.#round);
    if (shortage !== undefined || this.#isReportedFull) this.#report(shortage);
    this.#isReportedFull = shortage !== undefined;
    if (this.#isTending) return;
    this.#isTending = true;
    void this.#tendLedGroups().finally(() => {
      this.#isTending = false;
    });
  };

  #report(shortage: string | undefined): void {
    const { call, directory, self } = this.#options;
    for (const { node, state } of directory.state?.members.values() ?? []) {
      // A lost report is repeated, or the previous one expires.
      if (node !== self && state !== "gone") call(node, { kind: "room", shortage }).catch(() => {});
    }
  }

  async #tendLedGroups(): Promise<void> {
    const { fullNodes, isClosed, logs, self } = this.#options;
    const isFull = (node: number) => fullNodes.shortageOf(node) !== undefined;
    const led = fullNodes.isEmpty ? [] : logs().filter((log) => log.status().isLeader);
    const affected = led.filter((log) => votersOf(log).some(isFull));
    const others = new Set(affected.flatMap(votersOf).filter((node) => node !== self && !isFull(node)));
    const silent = await this.#findSilent([...others]);
    fullNodes.silent = silent;
    if (!isFull(self) || isClosed()) return;
    const hasRoom = (node: number) => others.has(node) && !silent.has(node) && !isFull(node);
    await Promise.all(affected.map((log) => transferLeadership(log, hasRoom)));
  }

  async #findSilent(nodes: readonly number[]): Promise<ReadonlySet<number>> {
    const { call, directory } = this.#options;
    // Every release responds to this request.
    const request = { kind: "fetch", after: directory.state?.version ?? 0 } as const;
    const responses = await Promise.allSettled(nodes.map((node) => call(node, request)));
    return new Set(nodes.filter((_, i) => responses[i]!.status === "rejected"));
  }
}

function votersOf(log: Consensus): number[] {
  return log.admin?.membership()?.voters.map(({ node }) => node) ?? [];
}
